# Run the shop on its own:
#   BAZAAR_TIME_ZONE=Europe/Berlin docker compose up shop
# Store orders in PostgreSQL, where both the primary and the standby have each order before it is confirmed:
#   DATABASE_PASSWORD=secret docker compose up shop-on-postgres
services:
  shop: &shop
    build: { context: ., dockerfile: Containerfile }
    restart: unless-stopped
    ports: ["8080:8080"]
    volumes: ["shop:/data"]
    environment:
      BAZAAR_TIME_ZONE: ${BAZAAR_TIME_ZONE:-}
    read_only: true
    mem_limit: 512m

  shop-on-postgres:
    <<: *shop
    volumes: ["shop-on-postgres:/data"]
    environment:
      BAZAAR_TIME_ZONE: ${BAZAAR_TIME_ZONE:-}
      BAZAAR_DATABASE: postgres://bazaar:${DATABASE_PASSWORD:-}@database,standby/bazaar
    depends_on:
      database: { condition: service_healthy }
      # Every order waits for the standby.
      standby: { condition: service_healthy }

  database: &database
    image: docker.io/library/postgres:17
    restart: unless-stopped
    environment: &credentials
      POSTGRES_USER: bazaar
      POSTGRES_PASSWORD: ${DATABASE_PASSWORD:-}
      PGPASSWORD: ${DATABASE_PASSWORD:-}
    volumes: ["database:/var/lib/postgresql/data"]
    configs: [{ source: with-standby, target: /docker-entrypoint-initdb.d/with-standby.sh }]
    healthcheck: { test: pg_isready --username bazaar, interval: 2s, start_period: 60s }

  standby:
    <<: *database
    volumes: ["standby:/var/lib/postgresql/data"]
    user: postgres
    configs: []
    depends_on:
      database: { condition: service_healthy }
    entrypoint: [sh, -c]
    command:
      - |
        until [ -s "$$PGDATA/PG_VERSION" ]; do
          pg_basebackup --host database --username bazaar --pgdata "$$PGDATA" --write-recovery-conf || sleep 1
        done
        chmod 700 "$$PGDATA"
        exec postgres

configs:
  with-standby:
    # Makes commits wait for the standby. This takes effect when the server restarts after initialization.
    content: |
      echo 'host replication all all scram-sha-256' >>"$$PGDATA/pg_hba.conf"
      psql --username bazaar --command "ALTER SYSTEM SET synchronous_standby_names = '*'"

volumes: { shop, shop-on-postgres, database, standby }
