name: lab
description: Install lab from a cache, run the regression files and new seeds, and upload the reports.

# docs/guides/ci.md is the manual. The logic is in lab.sh, which gets every input through the environment.
inputs:
  lab:
    description: The lab to run with new seeds, such as multi-master or g-set. If empty, only the regression files run.
    default: ""
  bin:
    description: The path of your node, for --bin.
    default: ""
  go-test:
    description: The Go packages whose tests lab go test runs with new seeds, such as ./... It replaces the input lab.
    default: ""
  program:
    description: A program with your own labs, to run in place of lab. Name its Go main package's folder or an executable.
    default: ""
  for:
    description: The time to spend on new seeds, for --for. If empty, --for is omitted.
    default: 5m
  flags:
    description: More arguments for lab run or lab go test. Quotes group words; nothing is expanded.
    default: ""
  regressions:
    description: A folder of regression files, or one file. With auto, the folder regress if it has any. If empty, none runs.
    default: auto
  fail-on-unknown:
    description: Whether the job fails if the verdict on the new seeds is unknown.
    default: "true"
  fail-on-doubt:
    description: Whether the job fails on a violation that an unsupported system call or a busy machine could have caused.
    default: "true"
  working-directory:
    description: The folder in which lab runs. All other paths are relative to it.
    default: .
  retention-days:
    description: The number of days for which GitHub keeps the reports.
    default: "14"

outputs:
  reports:
    description: The folder that is uploaded. It is the store of the runs.
    value: ${{ steps.plan.outputs.reports }}

runs:
  using: composite
  steps:
    - name: Check the inputs and compute the cache keys
      id: plan
      shell: bash
      run: bash "$GITHUB_ACTION_PATH/lab.sh" plan
      env:
        INPUT_LAB: ${{ inputs.lab }}
        INPUT_BIN: ${{ inputs.bin }}
        INPUT_GO_TEST: ${{ inputs.go-test }}
        INPUT_PROGRAM: ${{ inputs.program }}
        INPUT_FLAGS: ${{ inputs.flags }}
        INPUT_FAIL_ON_UNKNOWN: ${{ inputs.fail-on-unknown }}
        INPUT_FAIL_ON_DOUBT: ${{ inputs.fail-on-doubt }}
        INPUT_WORKING_DIRECTORY: ${{ inputs.working-directory }}

    # setup-go changes PATH and GOTOOLCHAIN for the rest of the job, which a later step undoes.
    - name: Install the latest patch of Go
      id: go
      if: steps.plan.outputs.build != 'none'
      uses: actions/setup-go@v7
      with:
        go-version: ${{ steps.plan.outputs.go }}
        check-latest: true
        cache: false

    - name: Restore the build
      id: restore
      if: steps.plan.outputs.build != 'none'
      uses: actions/cache/restore@v6
      with:
        path: ${{ steps.plan.outputs.cache }}
        key: ${{ steps.plan.outputs.cache-key }}-go${{ steps.go.outputs.go-version }}

    - name: Install lab
      id: install
      shell: bash
      run: bash "$GITHUB_ACTION_PATH/lab.sh" install
      env:
        INPUT_PROGRAM: ${{ inputs.program }}
        INPUT_WORKING_DIRECTORY: ${{ inputs.working-directory }}
        LAB_CACHE: ${{ steps.plan.outputs.cache }}

    - name: Give the job its own Go back
      if: always() && steps.go.outputs.go-version != ''
      shell: bash
      run: bash "$GITHUB_ACTION_PATH/lab.sh" restore-go
      env:
        LAB_JOB_GO: ${{ steps.plan.outputs.job-go }}
        LAB_JOB_TOOLCHAIN: ${{ steps.plan.outputs.job-toolchain }}

    # The build is saved before the runs, so that a job that finds a bug fills the cache too.
    - name: Save the build
      if: steps.plan.outputs.build != 'none' && steps.restore.outputs.cache-hit != 'true'
      uses: actions/cache/save@v6
      with:
        path: ${{ steps.plan.outputs.cache }}
        key: ${{ steps.plan.outputs.cache-key }}-go${{ steps.go.outputs.go-version }}

    - name: Restore the next seed
      if: inputs.lab != '' || inputs.go-test != ''
      uses: actions/cache/restore@v6
      with:
        path: ${{ steps.plan.outputs.reports }}/*/covered.json
        key: ${{ steps.plan.outputs.seeds-key }}${{ steps.plan.outputs.unique }}
        restore-keys: ${{ steps.plan.outputs.seeds-key }}

    - name: Run the regression files and new seeds
      id: test
      shell: bash
      run: bash "$GITHUB_ACTION_PATH/lab.sh" test
      env:
        INPUT_LAB: ${{ inputs.lab }}
        INPUT_BIN: ${{ inputs.bin }}
        INPUT_GO_TEST: ${{ inputs.go-test }}
        INPUT_FOR: ${{ inputs.for }}
        INPUT_FLAGS: ${{ inputs.flags }}
        INPUT_REGRESSIONS: ${{ inputs.regressions }}
        INPUT_FAIL_ON_UNKNOWN: ${{ inputs.fail-on-unknown }}
        INPUT_FAIL_ON_DOUBT: ${{ inputs.fail-on-doubt }}
        INPUT_WORKING_DIRECTORY: ${{ inputs.working-directory }}
        LAB_EXECUTABLE: ${{ steps.install.outputs.executable }}
        LAB_REPORTS: ${{ steps.plan.outputs.reports }}

    # A failed job skips this step, so that repeating the job repeats the seeds that failed.
    - name: Save the next seed
      if: steps.test.outputs.covered == 'true'
      uses: actions/cache/save@v6
      with:
        path: ${{ steps.plan.outputs.reports }}/*/covered.json
        key: ${{ steps.plan.outputs.seeds-key }}${{ steps.plan.outputs.unique }}

    - name: Upload the reports
      if: always() && steps.install.outputs.executable != ''
      uses: actions/upload-artifact@v7
      with:
        name: ${{ steps.plan.outputs.artifact }}
        path: ${{ steps.plan.outputs.reports }}
        retention-days: ${{ inputs.retention-days }}
        include-hidden-files: true
        if-no-files-found: ignore
