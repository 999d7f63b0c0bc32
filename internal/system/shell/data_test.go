package shell

import (
	"strings"
	"testing"
)

func TestOrdinaryTextReachesAWindowsHookUnchanged(t *testing.T) {
	const text = `till: job db FAILED at 03:30: cannot read C:\Shop\账本（旧）.db; next: holdfast run db`
	if got := cmdData(text); got != text {
		t.Error(got)
	}
	if got := cmdData(`R&D (old) "a" 5%`); got != `R+D [old] 'a' 5_` {
		t.Error(got)
	}
}

func FuzzCmdActsOnNothingInAValue(f *testing.F) {
	f.Add(strings.Repeat("账&", 9000))
	for _, seed := range []string{`a & echo b`, `" | more > c`, `) else (echo`, "%PATH% !PATH! ^\r\necho", `C:\Shop\`} {
		f.Add(seed)
	}
	f.Fuzz(func(t *testing.T, text string) {
		got := cmdData(text)
		if strings.ContainsAny(got, "&|<>()^%!\"\r\n") || strings.HasSuffix(got, `\`) || len(got) > cmdDataLimit+10 {
			t.Errorf("%q", got)
		}
	})
}
