# A node for a NAS. Run it in this folder of a clone:
#
#   HOLDFAST_INVITATION='...' HOLDFAST_OFFER=500GB docker compose up -d
#
# The variables are read only until the node has joined.
name: holdfast

services:
  node:
    build:
      context: ../../..
      dockerfile: docs/ops/docker/Dockerfile
    environment:
      HOLDFAST_INVITATION: ${HOLDFAST_INVITATION:-}
      HOLDFAST_OFFER: ${HOLDFAST_OFFER:-}
      HOLDFAST_KEEP: ${HOLDFAST_KEEP:-} # in place of those two: keep a friend's copy of this size
      HOLDFAST_LISTEN: ${HOLDFAST_LISTEN:-}
      HOLDFAST_ANNOUNCE: ${HOLDFAST_ANNOUNCE:-}
    # The node must see the machine's own addresses to ask the router for a port.
    network_mode: host
    volumes:
      - data:/data
    init: true
    restart: unless-stopped
    stop_grace_period: 30s
    read_only: true
    tmpfs: [/tmp]
    cap_drop: [ALL]
    security_opt: ["no-new-privileges:true"]

volumes:
  data:
