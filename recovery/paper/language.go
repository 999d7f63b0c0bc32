package paper

import (
	"embed"

	"holdfast/internal/language"
)

//go:embed languages/*.toml
var languageFiles embed.FS

// English is the default language. Its file explains the form of all others.
const English = language.English

// ErrLanguage says that there is no file for a language.
var ErrLanguage = language.ErrUnknown

// Language holds the sentences of all pages.
type Language language.File

// Languages lists the tags that LoadLanguage accepts.
func Languages() []string { return language.Tags(languageFiles) }

// LoadLanguage reads the file of a language. The error is ErrLanguage if there is none.
func LoadLanguage(tag string) (Language, error) {
	f, err := language.Load(languageFiles, tag)
	return Language(f), err
}
