package grade

import (
	"archive/zip"
	"bytes"
	"context"
	"encoding/binary"
	"fmt"
	"hash/crc32"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"testing"
)

// zipOf returns a zip file. Its arguments are pairs of a name or header, and a content.
func zipOf(t *testing.T, pairs ...any) string {
	t.Helper()
	var b bytes.Buffer
	z := zip.NewWriter(&b)
	for i := 0; i < len(pairs); i += 2 {
		h, ok := pairs[i].(*zip.FileHeader)
		if !ok {
			h = &zip.FileHeader{Name: pairs[i].(string)}
		}
		create := z.CreateHeader
		if h.UncompressedSize64 > 0 {
			create = z.CreateRaw
		}
		w, err := create(h)
		if err != nil {
			t.Fatal(err)
		}
		fmt.Fprint(w, pairs[i+1])
	}
	if err := z.Close(); err != nil {
		t.Fatal(err)
	}
	return b.String()
}

// rosterOf returns the entry of submission_N in the roster of Gradescope.
func rosterOf(n int) string {
	return fmt.Sprintf("submission_%d:\n  :submitters:\n  - :sid: '%[1]d'\n    :email: s%[1]d\n", n)
}

func TestAnEntryOfAnExportWithoutItsStudentIsUnmatched(t *testing.T) {
	for about, c := range map[string]struct{ export, want string }{
		"not in the roster": {zipOf(t, rosterFile, rosterOf(1), "submission_1/a", "x", "submission_2/a", "x"), "submission_2"},
		"no submitters":     {zipOf(t, rosterFile, "submission_1: {}", "submission_1/a", "x"), "submission_1"},
		"no files":          {zipOf(t, rosterFile, rosterOf(1)+rosterOf(2), "submission_1/a", "x"), "s2"},
		"no roster":         {zipOf(t, "export/submission_1/a", "x", "export/submission_2/a", "x"), "submission_1 submission_2"},
		"Moodle":            {zipOf(t, "Ann_1_assignsubmission_file/a", "x", "bob/a", "x"), "bob"},
		"Canvas":            {zipOf(t, "ada_5_10_a.go", "x", "bob.go", "x"), "bob"},
		"two readings":      {zipOf(t, "ada_5_500_a.go", "x", "x_2_501_502_a.go", "x"), "x_2_501_502_a"},
		"not an export":     {zipOf(t, "ada_2027_01_a.go", "x", "bob/a", "x", "cy/a", "x"), ""},
	} {
		all, err := Extract(t.Context(), put(t, filepath.Join(t.TempDir(), "export.zip"), c.export), t.TempDir())
		var unmatched []string
		for _, s := range all {
			if s.Unmatched != "" {
				unmatched = append(unmatched, s.Student)
			}
		}
		if err != nil || strings.Join(unmatched, " ") != c.want {
			t.Errorf("%s: %q are unmatched, want %q; error %v", about, unmatched, c.want, err)
		}
	}
}

func TestAnExportYieldsStudentsIDsAndFiles(t *testing.T) {
	code := zipOf(t, "hw/main.py", "x")
	const legacy = "\x88\xa2\xa0\xad_9_assignsubmission_file/main.py" // code page 866
	field := append(binary.LittleEndian.AppendUint32([]byte{1}, crc32.ChecksumIEEE([]byte(legacy))), "Иван_9_assignsubmission_file/main.py"...)
	const roster = `---
submission_1:
  :submitters:
  - {":name": Bob, ":sid": 0042, ":email": bob@example.com}
  - :name: Ada
    :sid:
    :email: ada@example.com
  :score: 0.0
`
	a := &Assignment{Build: []Build{{When: "main.py"}, {When: "part-1.py"}}}
	for about, c := range map[string]struct{ export, want string }{
		"Moodle with folders": {
			zipOf(t, "Zoë Li_7_assignsubmission_file/hw.zip", code, "Zoë Li_7_assignsubmission_onlinetext/onlinetext.html", "x", "__MACOSX/._a", "x"),
			"Zoë Li|7|false|main.py",
		},
		"flat Moodle": {zipOf(t, "Ann_1_assignsubmission_file_main.py", "x", "Ann_1_assignsubmission_file_a-1.py", "x"), "Ann|1|false|a-1.py main.py"},
		"Canvas": {
			zipOf(t, "ada_LATE_5_10_main-1.py", "x", "bob_6_11_a-1.py", "x", "bob_6_12_a-2.py", "y", "cy_7_13_part-1.py", "x", "di_8_14_hw-2.zip", code),
			"ada_5|5|true|main.py; bob_6|6|false|a-1.py a-2.py; cy_7|7|false|part-1.py; di_8|8|false|main.py",
		},
		"anonymous Canvas": {
			zipOf(t, "anon_aB3dE_501_main.py", "x", "LATE_anon_Zk9Qw_502_main.py", "x", "anon_12345_503_1_a.py", "x"),
			"anon_Zk9Qw|Zk9Qw|true|main.py; anon_12345|12345|false|1_a.py; anon_aB3dE|aB3dE|false|main.py",
		},
		"Canvas with underscores": {
			zipOf(t, "team_red_41_503_main.py", "x", "group_2_43_504_main.py", "x", "group_3_LATE_44_505_main.py", "x", "x_9_b_45_506_main.py", "x"),
			"group_2_43|43|false|main.py; group_3_44|44|true|main.py; team_red_41|41|false|main.py; x_9_b_45|45|false|main.py",
		},
		"Canvas with numbered files": {
			zipOf(t, "ada_5_500_main.py", "x", "ada_5_501_502_a.py", "x", "bob_6_503_2027_a.py", "x", "cy_LATE_7_text.html", "x"),
			"ada_5|5|false|502_a.py main.py; bob_6|6|false|2027_a.py; cy_7|7|true|text.html",
		},
		"Canvas with only numbered groups": {
			zipOf(t, "group_1_410_501_main.py", "x", "group_2_430_504_main.py", "x"),
			"group_1_410|410|false|main.py; group_2_430|430|false|main.py",
		},
		"Gradescope with several documents": {
			zipOf(t, rosterFile, rosterOf(1)+"...\n"+rosterOf(2)+"...\r\n---\n"+rosterOf(3),
				"submission_1/main.py", "x", "submission_2/main.py", "x", "submission_3/main.py", "x"),
			"s1|1|false|main.py; s2|2|false|main.py; s3|3|false|main.py",
		},
		"Gradescope": {
			zipOf(t, "assignment_3_export/submission_metadata.yml", roster, "assignment_3_export/submission_1/main.py", "x"),
			"ada@example.com, bob@example.com|ada@example.com, 0042|false|main.py",
		},
		"a zipped folder":  {zipOf(t, "class/ada/main.py", "x", "class/bob.zip", code), "ada||false|main.py; bob||false|main.py"},
		"one student":      {zipOf(t, "ada/main.py", "x"), "ada||false|main.py"},
		"a zipped export":  {zipOf(t, "submissions.zip", zipOf(t, "ada_5_10_main.py", "x")), "ada_5|5|false|main.py"},
		"an old Windows":   {zipOf(t, "M\x81ller_2_assignsubmission_file\\main.py", "x"), "Müller|2|false|main.py"},
		"the Unicode Path": {zipOf(t, &zip.FileHeader{Name: legacy, Extra: append([]byte{0x75, 0x70, byte(len(field)), 0}, field...)}, "x"), "Иван|9|false|main.py"},
	} {
		t.Run(about, func(t *testing.T) {
			all, err := Extract(context.Background(), put(t, filepath.Join(t.TempDir(), "export.zip"), c.export), t.TempDir())
			if err != nil {
				t.Fatal(err)
			}
			var got []string
			for _, s := range all {
				root, why, err := a.Unpack(s, t.TempDir())
				if why != "" || err != nil || s.Unmatched != "" {
					t.Fatal(why, err, s.Unmatched)
				}
				files, _ := fs.Glob(os.DirFS(root), "*")
				got = append(got, fmt.Sprintf("%s|%s|%v|%s", s.Student, s.ID, s.Late, strings.Join(files, " ")))
			}
			if strings.Join(got, "; ") != c.want {
				t.Errorf("got %q, want %q", got, c.want)
			}
		})
	}
}

func TestALinkInAnExportIsLeftOut(t *testing.T) {
	link := &zip.FileHeader{Name: "ada/key"}
	link.SetMode(fs.ModeSymlink | 0o777)
	export := put(t, filepath.Join(t.TempDir(), "export.zip"), zipOf(t, link, "../key", "ada/main.py", "x", "bob/main.py", "y"))
	all, err := Extract(context.Background(), export, t.TempDir())
	if err != nil || len(all) != 2 {
		t.Fatalf("got %+v, %v; want two submissions", all, err)
	}
	if files, _ := fs.Glob(os.DirFS(all[0].Paths[0]), "*"); len(files) != 1 || files[0] != "main.py" {
		t.Errorf("ada has the files %q, want only main.py", files)
	}
}

func TestAnUnsafeOrBrokenExportIsRefused(t *testing.T) {
	for _, c := range [][2]string{
		{zipOf(t, "ada/../../x", "x"), "leads outside"},
		{zipOf(t, `..\x`, "x"), "leads outside"},
		{zipOf(t, "/x", "x"), "leads outside"},
		{zipOf(t, &zip.FileHeader{Name: "a", UncompressedSize64: 3 << 30}, "", &zip.FileHeader{Name: "b", UncompressedSize64: 3 << 30}, ""), "limit of 4 GiB"},
		{zipOf(t, &zip.FileHeader{Name: "a", UncompressedSize64: 1, CompressedSize64: 4}, "more"), `unpack "a"`},
		{zipOf(t, &zip.FileHeader{Name: "a", Flags: 1}, "x"), "encrypted"},
		{zipOf(t, "a", "x", "a", "y"), "two entries"},
		{zipOf(t, "a", "x")[:40], "complete zip file"},
		{zipOf(t, rosterFile, "[a]"), "not a Gradescope export"},
	} {
		_, err := Extract(context.Background(), put(t, filepath.Join(t.TempDir(), "export.zip"), c[0]), t.TempDir())
		if err == nil || !strings.Contains(err.Error(), c[1]) {
			t.Errorf("got %v, want %q", err, c[1])
		}
	}
}

func TestAnUnpackedGradescopeExportKeepsTheNamesOfItsSeeds(t *testing.T) {
	dir := t.TempDir()
	put(t, filepath.Join(dir, rosterFile), "submission_1:\n  :submitters:\n  - :sid: '42'\n    :email: ada@example.com\n")
	if err := os.Mkdir(filepath.Join(dir, "submission_1"), 0o777); err != nil {
		t.Fatal(err)
	}
	if all, err := Submissions(dir); err != nil || len(all) != 1 || all[0].Student != "submission_1" || all[0].ID != "42" {
		t.Errorf("got %+v, %v", all, err)
	}
}

func TestExtractSurvivesPathsThatTheFileSystemRefuses(t *testing.T) {
	long := strings.Repeat("é", 200)
	export := filepath.Join(t.TempDir(), "class.zip")
	text := zipOf(t, "ada/"+long+"1.txt", "x", "ada/"+long+"2.txt", "y",
		"bob/main.py", "x", "bob/"+strings.Repeat("folder/", 1000)+"x", "x", "eve/main.py", "x")
	if err := os.WriteFile(export, []byte(text), 0o666); err != nil {
		t.Fatal(err)
	}
	all, err := Extract(t.Context(), export, t.TempDir())
	if err != nil || len(all) != 3 {
		t.Fatalf("got %v, error %v", all, err)
	}
	if files, _ := filepath.Glob(filepath.Join(all[0].Paths[0], "*.txt")); len(files) != 2 {
		t.Errorf("ada has the files %q, want two", files)
	}
	for _, s := range all {
		if (s.Warning != "") != (s.Student == "bob") {
			t.Errorf("%s has the warning %q", s.Student, s.Warning)
		}
		if _, why, err := s.Unpack(t.TempDir()); why != "" || err != nil {
			t.Errorf("unpack the submission of %s: %q, error %v", s.Student, why, err)
		}
	}
}
