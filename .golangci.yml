# golangci-lint 2. A short list: each linter finds mistakes, not taste. What the
# architecture forbids is tested by internal/dev/archtest, and go vet and gofmt are stages of .ci/run.
version: "2"

linters:
  default: none
  enable:
    - staticcheck      # bugs, and calls that are deprecated
    - ineffassign      # values that nobody reads
    - unused           # code that nobody calls
    - bodyclose        # HTTP bodies left open
    - gochecknoinits   # assembly is done by hand, in one place
    - forbidigo        # see below
    - depguard         # see below
    - funlen           # a function of 60 lines does too much

  settings:
    staticcheck:
      checks: ["SA*"]  # not its rules of style
    funlen:
      lines: 60
      statements: -1
    forbidigo:
      analyze-types: true
      forbid:
        - pattern: ^fmt\.Print
          msg: only cmd prints, through its app
        - pattern: ^time\.Sleep$
          msg: wait for a condition, a timer or a context
        - pattern: ^os\.Exit$
          msg: only main ends the program
    depguard:
      rules:
        network:
          files: ["!**/p2p/**", "!**/internal/system/sockets/**"]
          deny:
            - pkg: github.com/libp2p
              desc: libp2p is known below p2p alone
        sockets: # the libraries for routes and ports have the same maker, and know nothing of libp2p
          files: ["**/internal/system/sockets/**"]
          allow: [$gostd, github.com/libp2p/go-netroute, github.com/libp2p/go-reuseport]

  exclusions:
    rules:
      - path: cmd/holdfast(-lab)?/main\.go
        linters: [forbidigo]
      - path: _test\.go
        linters: [funlen, bodyclose, forbidigo] # time is synthetic there, and children print

issues:
  max-issues-per-linter: 0
  max-same-issues: 0
