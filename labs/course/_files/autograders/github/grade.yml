# Grades each push to a student's repository with the public seeds, and reports the score to GitHub Classroom. Save it as
# .github/workflows/classroom.yml in the repository that students start from, which is a folder such as go/3-broadcast.
# Classroom needs the names of the workflow and of the job as they are. Without Classroom, the run's page has the score.
#
# Set LAB to the URL of a gzipped lab binary for Linux on amd64, such as a release asset of a public repository. Its
# version must match lab-version in assignment.yaml.
#
# The runs that the grade names stay on the runner. Students get them by running the same lab grade on their own machine.
#
# Students can edit this file, assignment.yaml and the supplied code. For the final grades, run lab grade --all with
# your own copy of the folder.
name: Autograding Tests
on: [push, workflow_dispatch, repository_dispatch]
permissions:
  contents: read
env:
  LAB: https://github.com/YOU/REPOSITORY/releases/download/v1/lab.gz
defaults:
  run:
    shell: bash # also fails a step if the first command of a pipe fails
jobs:
  run-autograding-tests:
    if: github.actor != 'github-classroom[bot]'
    runs-on: ubuntu-latest
    timeout-minutes: 15
    steps:
      - uses: actions/checkout@v7
      - run: rm -f grade.html grade.xml # a committed grade must not be uploaded as the result
      - uses: actions/setup-go@v7
        with:
          go-version: "1.27" # the starters need this release
          cache: false
      - name: Get lab
        run: |
          mkdir "$RUNNER_TEMP/bin"
          curl -fsSL "$LAB" | gunzip > "$RUNNER_TEMP/bin/lab"
          chmod +x "$RUNNER_TEMP/bin/lab"
          echo "$RUNNER_TEMP/bin" >> "$GITHUB_PATH"
      - name: Grade
        run: >
          lab grade assignment.yaml --public --trust --format text --format html=grade.html --format junit=grade.xml
          --format json="$RUNNER_TEMP/grade.json"
      # If lab gives no grade, the job fails before this step, and reports no score. Classroom reads the two notices, and
      # takes a failed job to mean that some points are missing.
      - name: Report the score
        shell: python
        run: |
          import json, os, sys
          with open(os.environ["RUNNER_TEMP"] + "/grade.json", encoding="utf-8") as file:
              grade = json.load(file)
          points, most = int(grade["points"]), grade["most"]
          print('::notice title=Autograding complete::Points %d/%d' % (points, most))
          print('::notice title=Autograding report::{"totalPoints":%d,"maxPoints":%d}' % (points, most))
          sys.exit(points < most)
      - uses: actions/upload-artifact@v7
        if: always()
        with:
          name: grade
          path: |
            grade.html
            grade.xml
