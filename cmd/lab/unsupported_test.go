//go:build linux && (amd64 || arm64)

package main

import "testing"

func TestActionFailsOnViolationAfterUnsupportedCall(t *testing.T) {
	needOrdinary(t, "perl")
	f := newForge(t)
	f.commit(f.project, "node.pl", read(t, "cmd/lab/testdata/ci/counter.pl"))
	const flags, setSignal, setLease = "--on sim --nodes 2 --nemesis none --time 1s --rate 20 --seeds 2 -- ", "10", "1024"
	job := append([]step{checkout(), {Run: "chmod +x node.pl"}}, documentedYAML[[]step](t, "yaml github design")...)
	job = withInputs(job, "lab", "unique-ids", "bin", "./node.pl", "for", "", "flags", flags+setSignal)
	f.run(job...).expect(red, "seeds 1 to 2: fail", "caveat: the simulator does not support", "--on process\n")

	job = withInputs(job, "flags", flags+setLease, "fail-on-unknown", "false") // so that only the doubt fails the job
	f.run(job...).expect(red, "seeds 1 to 2: unknown", "2 with a doubted failure", "have a doubted failure")
	followUp := step{Run: `expect() { status=0; lab "${@:2}" || status=$?; [ $status = $1 ]; }
		expect 2 run unique-ids --bin ./node.pl ` + flags + setLease + `
		run=$(readlink -f store/latest)
		expect 2 summary store
		expect 2 explain "$run"
		expect 2 shrink "$run" --attempts 3 --save doubted.yaml --budget 0
		expect 2 regress doubted.yaml
		expect 254 replay "$run" --on docker
		expect 1 replay "$run" --on process`}
	f.run(append(withInputs(job, "fail-on-doubt", "false"), followUp)...).
		expect(green, "doubted failure: U1", "shrunk in", "1 unknown (doubted)", "use --on process", "confirmed on processes: U1")
}
