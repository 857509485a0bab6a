# A tag such as v0.6.0 builds the static binary and the wheel, and tries both. When the tests have passed too, it
# attaches them to a release.
name: release

on:
  push:
    tags: ["v[0-9]*", "[0-9]*"]

permissions:
  contents: read

jobs:
  test:
    uses: ./.github/workflows/test.yml

  build:
    runs-on: ubuntu-latest
    container: swift:6.3-bookworm
    timeout-minutes: 120
    steps:
      - uses: actions/checkout@v4
      - name: Build
        run: |
          git config --global --add safe.directory "$GITHUB_WORKSPACE"
          mkdir dist
          scripts/release "dist/weir-linux-$(uname -m)"
          cp .build/weirdb-*.whl dist
      - uses: actions/upload-artifact@v4
        with:
          name: dist
          path: dist

  try:
    needs: build
    runs-on: ubuntu-latest
    # This image has no Swift.
    container: python:3.12-bookworm
    timeout-minutes: 15
    steps:
      - uses: actions/checkout@v4
      - uses: actions/download-artifact@v4
        with:
          name: dist
          path: dist
      - name: Try the static binary
        run: |
          install dist/weir-linux-* weir
          test "$(./weir --version)" = "weir ${GITHUB_REF_NAME#v}"
          ./weir examples/minute_bars.dos
      - name: Try the wheel
        run: .ci/pip-install dist/weirdb-*.whl

  publish:
    needs: [test, try]
    runs-on: ubuntu-latest
    timeout-minutes: 15
    permissions:
      contents: write
    steps:
      - uses: actions/download-artifact@v4
        with:
          name: dist
          path: dist
      - name: Attach both to the release
        env:
          GH_TOKEN: ${{ github.token }}
          GH_REPO: ${{ github.repository }}
        run: |
          gh release view "$GITHUB_REF_NAME" ||
            gh release create "$GITHUB_REF_NAME" --verify-tag --notes "CHANGELOG.md lists the changes."
          gh release upload --clobber "$GITHUB_REF_NAME" dist/*
