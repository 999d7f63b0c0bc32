# An S3 store in one container, in place of MinIO. docs/guides/s3.md has the steps.
name: holdfast-s3

services:
  s3:
    image: holdfast:${HOLDFAST_VERSION:?name the release that you have loaded}
    command: [serve, s3, --store, /data/store, --listen, ":9000", --plain-http]
    environment:
      HOLDFAST_ACCESS_KEY: ${HOLDFAST_ACCESS_KEY:?choose the ID of the access key}
      HOLDFAST_SECRET_KEY: ${HOLDFAST_SECRET_KEY:?choose a secret of at least 8 characters}
      HOLDFAST_BUCKETS: photos,invoices
    healthcheck:
      test: [CMD, holdfast, container, ready]
      start_period: 1m
    # The port speaks plain HTTP. Put a proxy with TLS in front before you open it to other machines.
    ports: ["127.0.0.1:9000:9000"]
    volumes:
      - data:/data
    restart: unless-stopped
    stop_grace_period: 30s
    read_only: true
    cap_drop: [ALL]
    security_opt: ["no-new-privileges:true"]

volumes:
  data:
