package spelling

import "testing"

func TestNumberClientsChangesOnlyTheIDsOfLabsClients(t *testing.T) {
	for text, want := range map[string]string{
		"client c14.8's send via node c1":     "client 14's send via node c1",
		"(client c6, 2.000 s) and client c2.": "(client 6, 2.000 s) and client 2.",
		"client c3.1.late70: ok":              "client 3: ok",
		`client c2 read "client c2"`:          `client 2 read "client c2"`,
		"client c14-68 sent record c2/83":     "client c14-68 sent record c2/83",
		"client EU1/c3, client carol.1":       "client EU1/c3, client carol.1",
	} {
		if got := NumberClients(text); got != want {
			t.Errorf("NumberClients(%q) = %q, want %q", text, got, want)
		}
	}
}

func TestWithoutClientNumbersKeepsOtherNumbers(t *testing.T) {
	if got, want := WithoutClientNumbers("client 14's read of 14"), "client's read of 14"; got != want {
		t.Errorf("got %q, want %q", got, want)
	}
}
