# Stops a deployment unless Redis could fail over. Save it as .github/workflows/redis.yaml.
# It needs the secret KUBECONFIG_DATA, and the variable REDISCTL_URL with the address of your release tarball.
name: redis
on: workflow_dispatch
permissions: {}
jobs:
  redis-is-healthy:
    runs-on: ubuntu-24.04
    env:
      REDISCTL_READ_ONLY: "1"
      KUBECONFIG: ${{ github.workspace }}/kubeconfig
    steps:
      - name: Install redisctl
        env:
          URL: ${{ vars.REDISCTL_URL }}
          KUBECONFIG_DATA: ${{ secrets.KUBECONFIG_DATA }}
        run: |
          curl -fsSL "$URL" | tar -xz --strip-components 1 -C "$RUNNER_TEMP"
          echo "$RUNNER_TEMP/bin" >>"$GITHUB_PATH"
          (umask 077 && printf '%s' "$KUBECONFIG_DATA" >"$KUBECONFIG")
      - name: Check Redis
        env:
          TARGET: --namespace=shop
        run: |
          code=0
          redisctl doctor "$TARGET" --json >doctor.json || code=$?
          jq -r '.findings[] | "- \(.severity) \(.code): \(.message)"' doctor.json >>"$GITHUB_STEP_SUMMARY"
          jq -e '.errors == [] and all(.findings[]; .severity != "critical")' doctor.json
          exit "$code"
