# Runs .ci/run where its tests need to be: as root on Debian, with network namespaces, loop devices and FUSE.
name: stages

on:
  workflow_call:
    inputs:
      stages:
        description: The arguments of .ci/run.
        type: string
        default: ""
      minutes:
        description: The time limit.
        type: number
        required: true

permissions:
  contents: read

jobs:
  run:
    runs-on: ubuntu-24.04
    timeout-minutes: ${{ inputs.minutes }}
    container:
      image: golang:1.27-bookworm
      options: --init --privileged --volume /dev:/dev
    steps:
      - uses: actions/checkout@v5
        with:
          fetch-depth: 0 # several stages compare with earlier releases
          persist-credentials: false
      - uses: mamba-org/setup-micromamba@v2
        with:
          init-shell: none
      - name: Run the stages
        shell: bash
        env:
          STAGES: ${{ inputs.stages }}
        run: |
          git config --system --add safe.directory "$PWD"
          read -ra stages <<<"$STAGES"
          .ci/run "${stages[@]}"
