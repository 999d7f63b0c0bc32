package typed

import (
	"errors"
	"slices"
	"strings"
	"testing"
	"unicode/utf8"
)

func TestSecretsAreFound(t *testing.T) {
	for text, want := range map[string]string{
		"":                                      "",
		"\u200b s3cr3t\n\n":                     "s3cr3t",
		"# the shop's\ns3cr3t":                  "s3cr3t",
		"APP_SECRET=s3cr3t # production":        "s3cr3t",
		`export APP_SECRET="s3 #cr3t" # live`:   "s3 #cr3t",
		"app_secret = #s3cr3t ; new":            "#s3cr3t",
		`APP_SECRET=s3cr3t"`:                    `s3cr3t"`,
		`set "APP_SECRET=s3cr3t"`:               "s3cr3t",
		"$Env:APP_SECRET='s3cr3t';":             "s3cr3t",
		"env:\n  - APP_SECRET=s3cr3t":           "s3cr3t",
		`{"id": "a", "APP_SECRET": "s3cr3t"}`:   "s3cr3t",
		"OTHER_KEY=a\nAPP_SECRET=s3cr3t":        "s3cr3t",
		"#APP_SECRET=old\nAPP_SECRET=s3cr3t":    "s3cr3t",
		"S3_SECRET_ACCESS_KEY=s3cr3t # another": "s3cr3t",
		"password: s3cr3t":                      "s3cr3t",
	} {
		for how, p := range saved(text) {
			if got, err := Secret(p, "APP_SECRET"); got != want || err != nil {
				t.Errorf("%q, %s: %q, %v", text, how, got, err)
			}
		}
	}
}

func TestASecretAloneStaysWhole(t *testing.T) {
	for _, secret := range []string{"czNjcjN0==", "CZ_NJ0=", "ab=cd", "monkey:business", "#s3cr3t", "two words #1", `"s3cr3t"`, "Grüße"} {
		if got, err := Secret([]byte(secret+"\n"), "APP_SECRET"); got != secret || err != nil {
			t.Errorf("%q: %q, %v", secret, got, err)
		}
	}
}

func TestSecretsAreNotGuessed(t *testing.T) {
	for text, want := range map[string]error{
		"APP_SECRET=s3cr3t\nAPP_SECRET=b":       ErrSecrets,
		"ACCESS_KEY_ID=s3cr3t":                  ErrNoSecret,
		"OTHER_SECRET=":                         ErrNoSecret,
		"A_KEY=s3cr3t\nB_KEY=b":                 ErrNoSecret,
		"s3cr3t\nsecond line":                   ErrNoSecret,
		"s3cr3t\xfc":                            ErrEncoding,
		"#s3cr3t\xfc":                           ErrEncoding,
		"APP_SECRET=s3cr3t\xfc":                 ErrEncoding,
		"s\x003\x00c\x00":                       ErrEncoding,
		"# M\xfcller\nAPP_SECRET=a # M\xfcller": nil,
	} {
		_, err := Secret([]byte(text), "APP_SECRET")
		if !errors.Is(err, want) {
			t.Errorf("%q: %v", text, err)
		}
		if err != nil && strings.Contains(err.Error(), "s3cr3t") {
			t.Errorf("the error quotes the file: %v", err)
		}
	}
}

func TestPatterns(t *testing.T) {
	want := []string{"*.key", "Bücher #1", ";a"}
	files := saved("# für uns\n*.key\n\n  Bücher #1 \n\ufeff;a\n")
	files["a comment in Windows-1252"] = []byte("# f\xfcr uns\n" + strings.Join(want, "\n"))
	for how, p := range files {
		if got, err := Patterns(p); !slices.Equal(got, want) || err != nil {
			t.Errorf("%s: %q, %v", how, got, err)
		}
	}
	for how, text := range map[string]string{
		"Windows-1252":            "*.key\nB\xfccher\n",
		"GBK":                     "*.key\n\xd5\xcb\xb5\xa5\n",
		"UTF-16 was appended":     "*.key\r\nt\x00m\x00p\x00\r\x00\n\x00",
		"a zero in a comment":     "*.key\n#\x00\n",
		"UTF-16 with half a unit": "\xff\xfea\x00\n\x00b",
	} {
		if _, err := Patterns([]byte(text)); !errors.Is(err, ErrEncoding) || !strings.HasPrefix(err.Error(), "line 2 ") {
			t.Errorf("%s: %v", how, err)
		}
	}
}

// A secret that was accepted is text, and comes back from the line that the errors advise.
func FuzzSecret(f *testing.F) {
	f.Add([]byte("# a\nexport APP_SECRET='a #b' # c\n"))
	f.Add([]byte("\xff\xfea\x00=\x00"))
	f.Fuzz(func(t *testing.T, p []byte) {
		secret, _ := Secret(p, "APP_SECRET")
		if !utf8.ValidString(secret) || strings.ContainsAny(secret, "\x00\n") {
			t.Fatalf("%q", secret)
		}
		a, _ := ParseAssignment("APP_SECRET='" + secret + "'")
		if a.Value != secret && !strings.Contains(secret, "'") {
			t.Errorf("%q comes back as %q", secret, a.Value)
		}
	})
}
