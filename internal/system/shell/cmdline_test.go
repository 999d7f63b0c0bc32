package shell

import "testing"

func TestNoLineOfAWindowsHookSwallowsTheNext(t *testing.T) {
	got, _ := cmdLine("@REM dump\r\n\r\n:: first\r\n  if exist a del a\r\nfor %f in (b) do del %f\r\nremote dump\r\n")
	if got != "(if exist a del a)&&(for %f in (b) do del %f)&&remote dump" {
		t.Error(got)
	}
	got, _ = cmdLine("start db || echo up\na & b\nc 2>&1 && d \"&\" ^&\n")
	if got != `(start db || echo up)&&(a & b)&&c 2>&1 && d "&" ^&` {
		t.Error(got)
	}
}

func TestVariablesOfAWindowsHook(t *testing.T) {
	for hook, want := range map[string]struct {
		line    string
		delayed bool
	}{
		"set DB=shop\n\"C:\\Program Files\\dump\" wow!":        {`set DB=shop&&"C:\Program Files\dump" wow!`, false},
		"set PATH=C:\\bin;%PATH%\ndump":                        {`set PATH=C:\bin;%PATH%&&dump`, false},
		"set \"DB=shop\"\ndump %db% %DB:~0,2% %TMP% a! \"b!\"": {`set "DB=shop"&&dump !db! !DB:~0,2! %TMP% a^^! "b^!"`, true},
	} {
		if line, delayed := cmdLine(hook); line != want.line || delayed != want.delayed {
			t.Errorf("%q: %s, %v", hook, line, delayed)
		}
	}
}
