package tomlfile

import (
	"errors"
	"strings"
	"testing"

	"github.com/BurntSushi/toml"
)

func decode(text string) error {
	_, err := Decode(text, new(map[string]any))
	return err
}

func samples() map[string]error {
	deep := strings.Repeat("[", 100)
	return map[string]error{
		"capacity = 1\nCapacity = 2":                 ErrTwice,
		"[[v]]\npath = 'a'\nPATH = 'b'":              ErrTwice,
		"v = [{path = 'a', Path = 'b'}]":             ErrTwice,
		"[notify]\na = 1\n[Notify]\nb = 1":           ErrTwice,
		"[[v]]\npath = 1\n[[v]]\nPath = 2":           nil,
		"a = " + deep:                                ErrLimit,
		"a = " + strings.Repeat("{a=", 100):          ErrLimit,
		strings.Repeat("a.", 100) + "a = 1":          ErrLimit,
		"[" + strings.Repeat("'a'.", 100):            ErrLimit,
		`a = ["""x"""", ` + deep:                     ErrLimit,
		`a = ['\', "\\", ` + deep:                    ErrLimit,
		"a = '" + deep + "' # " + deep:               nil,
		`a = """"\"""` + deep + `"""`:                nil,
		"a = [" + strings.Repeat("1.5, ", 100) + "]": nil,
	}
}

func TestLimitsAndKeys(t *testing.T) {
	for text, want := range samples() {
		if err := decode(text); !errors.Is(err, want) {
			t.Errorf("%.60q: %v, want %v", text, err, want)
		}
	}
	if err := decode(strings.Repeat("\n", maxSize+1)); !errors.Is(err, ErrLimit) {
		t.Errorf("a long text: %v", err)
	}
	var known struct{ Name string }
	if err := DecodeKnown("NAME = 'a'\nnme = 'b'", &known); err == nil || err.Error() != `unknown key "nme"` || known.Name != "a" {
		t.Errorf("%+v: %v", known, err)
	}
}

func TestWindowsPaths(t *testing.T) {
	for _, path := range []string{
		`C:\Users\Shop`, `D:\Shop`, `D:\`, `C:\tools\backup.cmd`, `c:\new`, `E:\exports`, `E:\xab`, `scripts\run.cmd`, `.\nightly.cmd`,
		`\\nas\temp`, `%ProgramData%\tools`, `call C:\temp`, `C:\\shop\tools`, `C:\\Program Files\nightly.cmd`, `C:\\Users\\a\`,
	} {
		if err := decode("\na = [\"" + path + "\"]\n"); !errors.Is(err, ErrBackslash) || !strings.HasPrefix(err.Error(), "line 2: ") {
			t.Errorf("%s: %v", path, err)
		}
		if err := errors.Join(decode("a = '"+path+"'"), decode(`a = "`+strings.ReplaceAll(path, `\`, `\\`)+`"`)); err != nil {
			t.Errorf("%s, written as advised: %v", path, err)
		}
	}
	for _, command := range []string{
		`cd ..\nmake`, `printf 'a:\n'`, `printf 'name\tsize\r\n'`, `echo done:\nexit`, `echo %DB%\necho b`,
		`cd C:\\shop\nbackup.cmd`, `C:\\a.cmd\necho b`, `echo \e[1m`,
	} {
		if err := decode(`a = "` + command + `"`); err != nil {
			t.Errorf("%s: %v", command, err)
		}
	}
}

func depthOf(value any) (depth int) {
	switch v := value.(type) {
	case []any:
		for _, item := range v {
			depth = max(depth, 1+depthOf(item))
		}
	case map[string]any:
		for _, item := range v {
			depth = max(depth, depthOf(item))
		}
	}
	return depth
}

// The scanner agrees with the decoder about what is a string or a comment: what it accepts can be
// followed by a value that is too deep, and that is noticed.
func FuzzDecode(f *testing.F) {
	for text := range samples() {
		f.Add(text)
	}
	f.Fuzz(func(t *testing.T, text string) {
		var tree map[string]any
		if _, err := Decode(text, &tree); err != nil {
			return
		}
		if depthOf(tree) > maxDepth {
			t.Errorf("lists are nested %d deep", depthOf(tree))
		}
		more := text + "\ndeep = " + strings.Repeat("[", maxDepth+1) + strings.Repeat("]", maxDepth+1)
		if _, err := toml.Decode(more, new(map[string]any)); err == nil && !errors.Is(decode(more), ErrLimit) {
			t.Error("the scanner has missed a deep list")
		}
	})
}
