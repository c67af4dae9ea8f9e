# Lint, the quick tests and the main test. No step needs root. .ci/run has the slow tests, which need real stores.
name: CI
on:
  push:
    branches: [main]
  pull_request:
permissions:
  contents: read
jobs:
  make:
    strategy:
      fail-fast: false
      matrix:
        # With RUNTIME=docker, the main test fails without Docker, instead of falling back on local processes.
        target: [lint, test, test-linearizable RUNTIME=docker]
    runs-on: ubuntu-latest
    timeout-minutes: 30
    steps:
      - uses: actions/checkout@v7
        with:
          persist-credentials: false
      - uses: actions/setup-go@v7
        with:
          # The newest patch release. Given go.mod, the action would install exactly the oldest Go that builds Senkei,
          # and forbid the newer one that some of the tools need.
          go-version: '1.26'
          check-latest: true
      - name: Install the linters for Python
        if: matrix.target == 'lint'
        run: pipx install flake8 && pipx install mypy
      - run: make ${{ matrix.target }}
      - name: Keep the report of a failed run
        if: failure() && startsWith(matrix.target, 'test-linearizable')
        uses: actions/upload-artifact@v7
        with:
          name: run
          path: store/latest/
