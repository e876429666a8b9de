name: Install Quorarium
description: Installs a release of Quorarium, and links it as etcd

inputs:
  version:
    description: The release's tag, such as v0.10.0. The default is the version of this action.
    required: false

outputs:
  etcd:
    description: The path of the link named etcd
    value: ${{ steps.install.outputs.etcd }}

runs:
  using: composite
  steps:
    - id: install
      shell: bash
      env:
        TAG: ${{ inputs.version }}
      run: bash "$GITHUB_ACTION_PATH/.github/install-release.sh"
