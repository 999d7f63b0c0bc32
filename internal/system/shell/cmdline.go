package shell

import (
	"cmp"
	"slices"
	"strings"

	"holdfast/internal/lazy"
)

var (
	cmdAssignment = lazy.Regexp(`(?i)(?:^|[\s@(&|])set\s+(?:/[ap]\s+)?"?(\w+)\s*=`)
	cmdNoOperator = lazy.Regexp(`"[^"]*"|\^.|[<>]&|&&`)
	cmdVariable   = lazy.Regexp(`%(\w+)(:[^%]*)?%`)
)

// cmdLine joins a hook's lines for cmd.exe, where a comment, an if and a for reach to the end of the line.
// No space precedes a joint: set would take it into the value.
//
// Cmd expands %NAME% before it runs any part of a line. A variable that an earlier line has set is therefore
// written as !NAME!, and delayed says that cmd must be told to expand those.
func cmdLine(hook string) (line string, delayed bool) {
	var plain, late, set []string
	for line := range strings.Lines(hook) {
		line = strings.TrimSpace(line)
		switch words := strings.Fields(strings.ToLower(strings.TrimPrefix(line, "@"))); {
		case len(words) == 0, words[0] == "rem", strings.HasPrefix(line, "::"):
			continue
		case words[0] == "if", words[0] == "for", bindsLooser(line):
			line = "(" + line + ")"
		}
		plain = append(plain, line)
		late = append(late, cmdVariable().ReplaceAllStringFunc(escapeBangs(line), func(use string) string {
			if !slices.Contains(set, strings.ToLower(cmdVariable().FindStringSubmatch(use)[1])) {
				return use
			}
			delayed = true
			return "!" + strings.Trim(use, "%") + "!"
		}))
		for _, m := range cmdAssignment().FindAllStringSubmatch(line, -1) {
			set = append(set, strings.ToLower(m[1]))
		}
	}
	if delayed {
		return strings.Join(late, "&&"), true
	}
	return cmp.Or(strings.Join(plain, "&&"), "rem"), false
}

// bindsLooser reports whether a line has || or a lone &, which would take in the lines that are joined to it by &&.
func bindsLooser(line string) bool {
	bare := cmdNoOperator().ReplaceAllString(line, "")
	return strings.Contains(bare, "||") || strings.Contains(bare, "&")
}

// escapeBangs keeps exclamation marks from delayed expansion. Outside of quotes, cmd removes a caret twice.
func escapeBangs(line string) string {
	parts := strings.Split(line, `"`)
	for i := range parts {
		parts[i] = strings.ReplaceAll(parts[i], "!", []string{"^^!", "^!"}[i%2])
	}
	return strings.Join(parts, `"`)
}
