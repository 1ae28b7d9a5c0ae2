# A tag such as v1.2.3 publishes the npm package as a file of a GitHub release, and the image as ghcr.io/OWNER/REPOSITORY:1.2.3.
# The image is built and tested on x86-64 and on ARM, and both go under that one name.
name: release
on:
  push:
    tags: ["v*"]
permissions:
  contents: read
defaults:
  run:
    shell: bash
jobs:
  ci:
    uses: ./.github/workflows/ci.yml

  build:
    strategy:
      matrix:
        include:
          - { arch: amd64, runner: ubuntu-24.04 }
          - { arch: arm64, runner: ubuntu-24.04-arm }
    runs-on: ${{ matrix.runner }}
    timeout-minutes: 30
    steps:
      - uses: actions/checkout@v7
        with:
          persist-credentials: false
      - uses: actions/setup-node@v7
        with:
          node-version: 26
      - name: Refuse a tag that differs from the version
        run: |
          version=$(node -p 'require("./package.json").version')
          if [ "$GITHUB_REF_NAME" != "v$version" ]; then
            echo "::error::the tag is $GITHUB_REF_NAME, but package.json has the version $version"
            exit 1
          fi
      - name: Install Podman and PostgreSQL
        run: sudo apt-get update -q && sudo apt-get install -qy podman runc postgresql
      - name: Build the package
        run: mkdir "$RUNNER_TEMP/release" && npm pack --pack-destination "$RUNNER_TEMP/release"
      - name: Build the client's package
        run: npm run pack:client -- "$RUNNER_TEMP/release"
      - name: Build the image
        # Only docker's format has the health check.
        run: |
          sudo podman build --format docker --file Containerfile --tag bazaar \
            --label "org.opencontainers.image.version=${GITHUB_REF_NAME#v}" \
            --label "org.opencontainers.image.source=$GITHUB_SERVER_URL/$GITHUB_REPOSITORY" .
          sudo podman save --output "$RUNNER_TEMP/release/image.tar" bazaar && sudo chown "$USER" "$RUNNER_TEMP/release/image.tar"
      - name: Install the package, run the image, order, and kill
        run: |
          sudo env "PATH=$PATH" "PACKAGE_FILE=$(echo "$RUNNER_TEMP"/release/bazaar-shop-*.tgz)" \
            "IMAGE_FILE=$RUNNER_TEMP/release/image.tar" ./bin/bazaar test test/release/package-and-container.test.ts
      - uses: actions/upload-artifact@v7
        with:
          name: ${{ matrix.arch }}
          path: ${{ runner.temp }}/release

  # Only this job may write, and it runs no code of the project or its dependencies.
  publish:
    needs: [ci, build]
    runs-on: ubuntu-24.04
    timeout-minutes: 15
    permissions:
      contents: write
      packages: write
    env:
      GH_TOKEN: ${{ github.token }}
      GH_REPO: ${{ github.repository }}
    steps:
      - uses: actions/download-artifact@v8 # puts each artifact in a directory of its name
      - name: Publish the image
        run: |
          image=ghcr.io/${GITHUB_REPOSITORY,,}:${GITHUB_REF_NAME#v}
          docker login ghcr.io --username "$GITHUB_ACTOR" --password-stdin <<<"$GH_TOKEN"
          for arch in amd64 arm64; do
            docker load --input "$arch/image.tar"
            docker tag localhost/bazaar "$image-$arch"
            docker push "$image-$arch"
          done
          docker buildx imagetools create --tag "$image" "$image-amd64" "$image-arm64"
      - name: Publish the packages
        # The packages have no native code, so one build serves every processor.
        run: gh release create "$GITHUB_REF_NAME" amd64/*.tgz --verify-tag --generate-notes
