# Build and run the shop in a container:
#   docker build -t bazaar -f Containerfile .
#   docker run -p 8080:8080 -v bazaar:/data bazaar
ARG NODE=docker.io/library/node:26-slim

FROM ${NODE} AS build
WORKDIR /source
COPY . .
RUN npm pack --pack-destination /tmp && mkdir /package && tar -xzf /tmp/*.tgz -C /package --strip-components=1

FROM ${NODE}
COPY --from=build /package /opt/bazaar
# A new volume inherits the owner of its mount point.
RUN mkdir /data /backups && chown 1000:1000 /data /backups
# A shop pauses when its machine ID changes, so the ID of a base image would pause it after an update.
RUN : >/etc/machine-id
ENV PATH=/opt/bazaar/bin:$PATH BAZAAR_DATA=/data BAZAAR_HOST=0.0.0.0 BAZAAR_PORT=8080 BAZAAR_LOGS=stdout NODE_COMPILE_CACHE=
USER 1000
VOLUME /data
EXPOSE 8080
# With a certificate, check over HTTPS without verifying the host name.
HEALTHCHECK --start-period=60s --interval=10s CMD ["node", "--no-warnings", "-e", "const { BAZAAR_PORT, BAZAAR_TLS_CERT } = process.env; process.env.NODE_TLS_REJECT_UNAUTHORIZED = '0'; fetch(`http${BAZAAR_TLS_CERT ? 's' : ''}://127.0.0.1:${BAZAAR_PORT}/ready`).then(response => process.exit(response.ok ? 0 : 1), () => process.exit(1))"]
ENTRYPOINT ["bazaar"]
CMD ["up"]
