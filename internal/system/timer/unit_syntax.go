package timer

import (
	"html"
	"regexp"
	"strings"

	"holdfast/internal/system/shell"
)

// syntax finds words in the file that has a unit's command. The last group of each expression is the word as it is written.
type syntax struct {
	program, home  *regexp.Regexp // the first also matches the program of a cleanup
	quote, unquote func(string) string
}

const (
	systemdWord = `"(?:[^"\\]|\\.)*"|[^\s"]+`
	shellWord   = `(?:'[^']*'|\\'|[^\s'\\])+`
	homeIs      = "HOLDFAST_HOME="
)

func (s Scheduler) syntax() syntax {
	switch s {
	case Systemd:
		return syntax{
			program: regexp.MustCompile(`(?m)^Exec(?:Start|StopPost)=(` + systemdWord + `)`),
			home:    regexp.MustCompile(`(?m)^Environment=("` + homeIs + `(?:[^"\\]|\\.)*")`),
			quote:   func(word string) string { return unitLine([]string{word}) }, unquote: unquoteUnitWord,
		}
	case Launchd:
		return syntax{
			program: regexp.MustCompile(`<key>ProgramArguments</key><array>\s*<string>([^<]*)<`),
			home:    regexp.MustCompile(`<key>HOLDFAST_HOME</key><string>([^<]*)<`),
			quote:   html.EscapeString, unquote: html.UnescapeString,
		}
	case Windows:
		return syntax{
			program: regexp.MustCompile(`(?m)^"([^"]*)" `), home: regexp.MustCompile(`(?m)^set "(` + homeIs + `[^"]*)"`),
			quote: strings.NewReplacer("%", "%%").Replace, unquote: strings.NewReplacer("%%", "%").Replace,
		}
	default:
		const asAccount = `(?:/bin/sh -c ` + shellWord + ` ` + shellWord + ` )?`
		return syntax{
			program: regexp.MustCompile(`(?m)(?:^exec |; do\n\t` + asAccount + `)(` + shellWord + `) [^>]`), // not the exec that redirects
			home:    regexp.MustCompile(`(?m)^export (` + homeIs + `\S*|'` + homeIs + `(?:[^']|'\\'')*')$`),
			quote:   shell.Quote, unquote: strings.NewReplacer(`'\''`, "'", "'", "").Replace,
		}
	}
}

// unquoteUnitWord undoes unitWords, and for a command's word also unitLine.
func unquoteUnitWord(word string) string {
	escapes := []string{`\\`, `\`, `\"`, `"`, `"`, "", "%%", "%", `\n`, "\n", `\r`, "\r", `\t`, "\t"}
	if !strings.HasPrefix(word, `"`+homeIs) {
		escapes = append(escapes, "$$", "$")
	}
	return strings.NewReplacer(escapes...).Replace(word)
}

// read returns empty texts for what a file lacks.
func (x syntax) read(text string) (program, home string) {
	if m := x.program.FindStringSubmatch(text); m != nil {
		program = x.unquote(m[1])
	}
	if m := x.home.FindStringSubmatch(text); m != nil {
		home = strings.TrimPrefix(x.unquote(m[1]), homeIs)
	}
	return program, home
}

// withProgram replaces the program in the command and in its cleanup.
func (x syntax) withProgram(text, program string) string {
	old, _ := x.read(text)
	if old == program {
		return text
	}
	return x.program.ReplaceAllStringFunc(text, func(command string) string {
		at := x.program.FindStringSubmatchIndex(command)
		if x.unquote(command[at[2]:at[3]]) != old {
			return command
		}
		return command[:at[2]] + x.quote(program) + command[at[3]:]
	})
}
