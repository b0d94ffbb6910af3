about: The node writes each transaction to its file, but never syncs the file. That survives a kill, but not a power loss.
kind: safety
edits:
  - {file: main.go, from: 'import "sync"', to: "import (\n\t\"fmt\"\n\t\"os\"\n\t\"sync\"\n)"}
  - {file: main.go, from: "file, records := OpenLog(\"transactions.log\")", to: "_, records := OpenLog(\"transactions.log\")\n\t\tfile, _ := os.OpenFile(\"transactions.log\", os.O_WRONLY|os.O_APPEND, 0)"}
  - {file: main.go, from: "file.Append(Decode[Body](t))", to: "fmt.Fprintf(file, \"%s\\n\", kitEncode(t))"}
loses: [S2]
