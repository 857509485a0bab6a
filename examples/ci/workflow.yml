# Checks and tests a project of Weir scripts on GitHub. Copy this file to .github/workflows/weir.yml.
# The repository variable WEIR_URL is the address of the static binary that Weir's `scripts/release` makes.
name: weir

on: [push, pull_request]

permissions:
  contents: read

jobs:
  test:
    runs-on: ubuntu-latest
    timeout-minutes: 15
    steps:
      - uses: actions/checkout@v4
      - name: Install Weir
        env:
          WEIR_URL: ${{ vars.WEIR_URL }}
        run: |
          curl --fail --silent --show-error --location --output "$RUNNER_TEMP/weir" "$WEIR_URL"
          chmod +x "$RUNNER_TEMP/weir"
          echo "$RUNNER_TEMP" >> "$GITHUB_PATH"
      - name: Check
        run: weir --check --strict modules tests
      - name: Test
        run: weir test --isolate --time-limit 60 --junit reports/weir.xml tests
      - uses: actions/upload-artifact@v4
        if: always()
        with:
          name: test-report
          path: reports/weir.xml
