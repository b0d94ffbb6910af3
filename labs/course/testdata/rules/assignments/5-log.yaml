rules:
  one-offset: {wrong: logs-of-its-own}
  non-negative:
    about: The first send of a log returns the offset -1.
    edits: [{file: main.go, from: 'len(logs[key]) - 1}', to: 'len(logs[key]) - 1 - max(0, 2-len(logs[key]))}'}]
  increasing:
    about: The messages of each pair swap their offsets, in sends and in polls.
    edits:
      - {file: main.go, from: 'len(logs[key]) - 1}', to: '(len(logs[key]) - 1) ^ 1}'}
      - {file: main.go, from: 'i < len(logs[key]) &&', to: 'i^1 < len(logs[key]) &&'}
      - {file: main.go, from: 'logs[key][i]', to: 'logs[key][i^1]'}
  in-order:
    about: A poll returns the newest message first.
    edits: [{file: main.go, from: 'append(pairs, []any{i, logs[key][i]})', to: 'append([][]any{{i, logs[key][i]}}, pairs...)'}]
  from-offset:
    about: A poll starts one message before the requested offset.
    edits: [{file: main.go, from: 'i := number(from);', to: 'i := max(0, number(from)-1);'}]
  no-skip:
    about: A poll from offset 0 of a long log starts at offset 1.
    edits: [{file: main.go, from: 'i := number(from);', to: 'i := max(number(from), min(1, len(logs[key])/100));'}]
  all-returned: {wrong: dies-between-writes}
  commits-are-kept:
    about: Committed offsets are kept only in memory.
    edits: [{file: main.go, from: 'change(Body{"offsets": b["offsets"]})', to: 'apply(Body{"offsets": b["offsets"]})'}]
  no-commit-ahead: {wrong: commits-all}
  recovers: {wrong: dies-with-lock}
correct:
  lagging-reads:
    about: Polls and lists show a change only after 3 s. The latest commit wins, and is reported as the next offset.
    edits:
      - file: main.go
        from: "\t\tfile.Append(line)\n\t\tapply(line)\n"
        to: |
          file.Append(line)
          apply(line)
          lengths, offsets := lengthsOf(logs), maps.Clone(committed)
          changes++
          change := changes
          time.AfterFunc(3*time.Second, func() {
            mu.Lock()
            defer mu.Unlock()
            if change > shownChange {
              shownChange, shownLengths, shownOffsets = change, lengths, offsets
            }
          })
      - file: main.go
        from: "\tchange := func(line Body) {"
        to: |-
          changes, shownChange := 0, 0
          shownLengths, shownOffsets := lengthsOf(logs), maps.Clone(committed)
          change := func(line Body) {
      - {file: main.go, from: 'max(committed[key], number(offset))', to: 'number(offset) + 1'}
      - {file: main.go, from: 'i < len(logs[key]) &&', to: 'i < shownLengths[key] &&'}
      - {file: main.go, from: 'committed[key]; is', to: 'shownOffsets[key]; is'}
      - {file: main.go, from: '"sync"', to: "\"maps\"\n\"sync\""}
      - file: main.go
        from: func main() {
        to: |-
          func lengthsOf(logs map[string][]any) map[string]int {
            lengths := map[string]int{}
            for key, log := range logs {
              lengths[key] = len(log)
            }
            return lengths
          }

          func main() {
