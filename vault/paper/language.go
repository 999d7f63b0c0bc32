package paper

import (
	"embed"
	"errors"
	"fmt"
	"html/template"
	"io/fs"
	"regexp"
	"slices"
	"strings"

	"github.com/BurntSushi/toml"
)

//go:embed languages/*.toml
var languageFiles embed.FS

// English is the default language. Its file explains the form of all others.
const English = "en"

// ErrLanguage says that there is no file for a language.
var ErrLanguage = errors.New("unknown language")

// Language holds the sentences of all pages.
type Language struct {
	Tag       string `toml:"-"` // the file's name, as in en.toml
	Direction string // ltr or rtl
	Text      map[string]string
	Steps     map[string][]string
}

// Languages lists the tags that LoadLanguage accepts.
func Languages() (tags []string) {
	files, _ := fs.ReadDir(languageFiles, "languages") // embedded, so it cannot fail
	for _, f := range files {
		tags = append(tags, strings.TrimSuffix(f.Name(), ".toml"))
	}
	return tags
}

// LoadLanguage reads the file of a language. The error is ErrLanguage if there is none.
func LoadLanguage(tag string) (Language, error) {
	all := Languages()
	i := slices.IndexFunc(all, func(s string) bool { return strings.EqualFold(s, tag) })
	if i < 0 {
		return Language{}, fmt.Errorf("%w %q (available: %s)", ErrLanguage, tag, strings.Join(all, ", "))
	}
	l := Language{Tag: all[i]}
	if _, err := toml.DecodeFS(languageFiles, "languages/"+l.Tag+".toml", &l); err != nil {
		return Language{}, fmt.Errorf("read language %s: %w", l.Tag, err)
	}
	return l, nil
}

// markup finds a `command` or a {value} in a sentence.
var markup = regexp.MustCompile("`[^`]+`|\\{[a-z]+\\}")

// sentence turns a sentence into HTML. Values may be foreign text: they are escaped, never
// searched for markup, and cannot turn the direction of the words around them.
func sentence(text string, values map[string]any) template.HTML {
	return template.HTML(markup.ReplaceAllStringFunc(template.HTMLEscapeString(text), func(m string) string { //nolint:gosec // every part is escaped
		inner := m[1 : len(m)-1]
		if m[0] == '`' {
			return `<code dir="ltr">` + inner + "</code>"
		}
		return "<bdi>" + template.HTMLEscapeString(fmt.Sprint(values[inner])) + "</bdi>"
	}))
}
