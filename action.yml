name: Install Banquet
description: Installs the command kitchen, and adds it to the PATH.
inputs:
  version:
    description: A released version, or `source` to compile the action's commit. The default is the version of that commit.
    default: ""
  apparmor:
    description: Whether to load, with sudo, the AppArmor profile that the driver `sandbox` needs on Ubuntu 24.04 and later.
    default: "true"
runs:
  using: composite
  steps:
    - shell: bash
      env:
        RELEASES: ${{ github.server_url }}/${{ github.action_repository || github.repository }}/releases/download
        VERSION: ${{ inputs.version }}
      run: '"$GITHUB_ACTION_PATH/packaging/install" "$RUNNER_TEMP/banquet" "$RELEASES" "$VERSION"'
    - if: runner.os == 'Linux' && inputs.apparmor == 'true'
      shell: bash
      run: '"$GITHUB_ACTION_PATH/packaging/allow-sandbox" "$RUNNER_TEMP/banquet/bin/kitchen"'
