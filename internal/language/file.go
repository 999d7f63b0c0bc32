package language

import (
	"errors"
	"fmt"
	"io/fs"
	"slices"
	"strings"

	"github.com/BurntSushi/toml"
	"golang.org/x/text/feature/plural"
	bcp47 "golang.org/x/text/language"
)

// English is the default language. Its file explains the form of all others.
const English = "en"

const folder = "languages"

// ErrUnknown says that there is no file for a language.
var ErrUnknown = errors.New("unknown language")

// File holds the sentences of one language, from languages/TAG.toml.
type File struct {
	Tag       string `toml:"-"` // the file's name, as in en.toml
	Name      string // as its speakers write it, for a switch
	Notice    string // says how a translation was made; empty in English
	Direction string // ltr or rtl
	Text      map[string]string
	Steps     map[string][]string
}

// Tags lists the languages among embedded files.
func Tags(files fs.FS) (tags []string) {
	entries, _ := fs.ReadDir(files, folder) // embedded, so it cannot fail
	for _, e := range entries {
		tags = append(tags, strings.TrimSuffix(e.Name(), ".toml"))
	}
	return tags
}

// Load reads the file of a language. A tag such as zh or zh-CN finds zh-Hans. The error is ErrUnknown if there is none.
func Load(files fs.FS, tag string) (File, error) {
	all := Tags(files)
	found, ok := Match(all, tag)
	if !ok {
		return File{}, fmt.Errorf("%w %q (available: %s)", ErrUnknown, tag, strings.Join(all, ", "))
	}
	f := File{Tag: found}
	if _, err := toml.DecodeFS(files, folder+"/"+found+".toml", &f); err != nil {
		return File{}, fmt.Errorf("read language %s: %w", found, err)
	}
	return f, nil
}

// longAccept limits what is parsed of an Accept-Language header.
const longAccept = 256

// Match returns the first of the wanted languages that is among tags, whatever its region or script.
// Wanted is one tag, or an Accept-Language header.
func Match(tags []string, wanted string) (string, bool) {
	all, _, _ := bcp47.ParseAcceptLanguage(wanted[:min(len(wanted), longAccept)]) // what cannot be parsed wants nothing
	for _, w := range all {
		base, _, _ := w.Raw()
		i := slices.IndexFunc(tags, func(t string) bool { return strings.EqualFold(t, w.String()) })
		if i < 0 {
			i = slices.IndexFunc(tags, func(t string) bool { return strings.HasPrefix(t+"-", base.String()+"-") })
		}
		if i >= 0 {
			return tags[i], true
		}
	}
	return "", false
}

// formSuffixes are the endings of keys for plural forms, by plural.Form. The plain key has the form "other".
func formSuffixes() []string {
	return []string{plural.Other: "", plural.Zero: "/zero", plural.One: "/one", plural.Two: "/two", plural.Few: "/few", plural.Many: "/many"}
}

// Lookup returns the sentence with a key, in the plural form that fits the int value "n".
func (f File) Lookup(key string, values Values) (string, bool) {
	if n, ok := values["n"].(int); ok && n >= 0 {
		form := plural.Cardinal.MatchPlural(bcp47.Make(f.Tag), n, 0, 0, 0, 0)
		if text, ok := f.Text[key+formSuffixes()[form]]; ok {
			return text, true
		}
	}
	text, ok := f.Text[key]
	return text, ok
}
