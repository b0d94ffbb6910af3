# Grades each push to a student's repository with the public seeds. Put it into .github/workflows of the repository that
# students start from, which is a folder such as go/3-broadcast.
#
# Set LAB to the URL of a gzipped Linux lab binary, such as a release asset of a public repository.
name: grade
on: [push, workflow_dispatch]
permissions:
  contents: read
env:
  LAB: https://github.com/YOU/REPOSITORY/releases/download/v1/lab.gz
jobs:
  grade:
    runs-on: ubuntu-latest
    timeout-minutes: 15
    steps:
      - uses: actions/checkout@v7
      - uses: actions/setup-go@v7
        with:
          go-version: "1.26"
          cache: false
      - name: Get lab
        run: |
          mkdir "$RUNNER_TEMP/bin"
          curl -fsSL "$LAB" | gunzip > "$RUNNER_TEMP/bin/lab"
          chmod +x "$RUNNER_TEMP/bin/lab"
          echo "$RUNNER_TEMP/bin" >> "$GITHUB_PATH"
      - name: Grade
        run: lab grade assignment.yaml --public --trust --format text --format html=grade.html --format junit=grade.xml
      - uses: actions/upload-artifact@v7
        if: always()
        with:
          name: grade
          path: |
            grade.html
            grade.xml
