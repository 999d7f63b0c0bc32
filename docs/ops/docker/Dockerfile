# The release's image, with a shell and other tools from Alpine. Build it at the top of a clone:
#
#   docker build -f docs/ops/docker/Dockerfile -t holdfast .

FROM golang:1.27 AS build
WORKDIR /src
COPY go.mod go.sum ./
RUN go mod download
COPY . .
RUN CGO_ENABLED=0 go build -trimpath -ldflags='-s -w' -o /holdfast ./cmd/holdfast

FROM alpine:3
RUN apk add --no-cache ca-certificates tzdata \
 && addgroup -S -g 4710 holdfast \
 && adduser -S -u 4710 -G holdfast -H -h /data holdfast \
 && mkdir -m 1777 /data
COPY --from=build /holdfast /usr/local/bin/holdfast
COPY --from=build /src/docs/ops/docker/entrypoint.sh /usr/local/bin/entrypoint.sh
RUN chmod 0755 /usr/local/bin/entrypoint.sh
ENV HOLDFAST_HOME=/data HOLDFAST_NODE=/data/node HOLDFAST_CACHE=/data/cache
USER 4710:4710
VOLUME /data
EXPOSE 4710 4820 9000 9002
ENTRYPOINT ["/usr/local/bin/entrypoint.sh"]
