package language

import (
	"fmt"
	"html/template"
	"regexp"

	"holdfast/internal/lazy"
)

// Values fill the {names} of a sentence.
type Values map[string]any

var (
	markup      = regexp.MustCompile("`[^`]+`|\\{[a-z]+\\}") // a `command` or a {value}
	flag        = lazy.Regexp(`--[a-z-]+`)
	placeholder = lazy.Regexp(`\{[a-z]+\}`)
)

// HTML turns a sentence into HTML. Values may be foreign text: they are escaped, never
// searched for markup, and cannot turn the direction of the words around them.
func HTML(text string, values Values) template.HTML {
	value := func(m string) string { return "<bdi>" + template.HTMLEscapeString(Plain(m, values)) + "</bdi>" }
	return template.HTML(markup.ReplaceAllStringFunc(template.HTMLEscapeString(text), func(m string) string { //nolint:gosec // every part is escaped
		if m[0] == '`' {
			command := flag().ReplaceAllString(m[1:len(m)-1], "<span>$0</span>") // so that a style can keep it on one line
			return `<code dir="ltr">` + placeholder().ReplaceAllStringFunc(command, value) + "</code>"
		}
		return value(m)
	}))
}

// Plain fills in a sentence as text, which is not escaped.
func Plain(text string, values Values) string {
	return placeholder().ReplaceAllStringFunc(text, func(m string) string { return fmt.Sprint(values[m[1:len(m)-1]]) })
}
