package notify

import (
	"net/url"
	"slices"
	"strings"

	"holdfast/internal/lazy"
)

var (
	anyURL     = lazy.Regexp(`://[^\s"]+`)
	secretName = lazy.Regexp(`(?i)passw|passphrase|pass$|_pwd$|secret|token|credential|(api|access|private)[_-]?key`)
	// namedSecret finds password=x, "token": "x", --password x, Bearer x and IDENTIFIED BY 'x'.
	namedSecret = lazy.Regexp(`(?i)((?:passw(?:or)?d|passphrase|pwd|secret|token|(?:api|access|secret|private)[_-]?key)["']?\s*[=:]\s*|--passw(?:or)?d\s+|\b(?:bearer|authorization: basic|identified by)\s+)("[^"]*"|'[^']*'|\S+)`)
)

// Redact leaves only the scheme and host of each URL in a text: login, path and query may be secrets.
func Redact(text string) string {
	return anyURL().ReplaceAllStringFunc(text, func(rest string) string {
		u, err := url.Parse("any" + rest)
		if err != nil || strings.Contains(u.Path+u.RawQuery+u.Fragment, "@") { // the host may be half of a login
			return "://..."
		}
		return "://" + u.Host + "/..."
	})
}

// RedactCommand also hides the passwords and tokens that a command line shows.
func RedactCommand(line string) string { return redactOutput(line, secretsOf([]string{line}, nil)) }

// redactOutput also removes known secrets from a program's line, and values that are labelled as secret.
func redactOutput(line string, known []string) string {
	for _, secret := range known {
		line = strings.ReplaceAll(line, secret, "***")
	}
	return namedSecret().ReplaceAllStringFunc(Redact(line), func(found string) string {
		part := namedSecret().FindStringSubmatch(found)
		if part[2] == "YES)" || part[2] == "NO)" { // MySQL: (using password: NO)
			return found
		}
		return part[1] + "***"
	})
}

// secretArgument matches the flags by which common programs take a password in the next word.
var secretArgument = lazy.Regexp(`(?:--pass(?:word)? +|\bsshpass +-p +|\b(?:redis|valkey)-cli\b.* -a +|\bmongo\w+\b.* -p +|\bcurl\b.* (?:-u|--user) +['"]?[^\s:]*:)('[^']*'|"[^"]*"|\S+)`)

// secretsOf returns the secrets that a program was given, the longest first.
func secretsOf(args, env []string) (all []string) {
	for _, v := range env {
		if name, value, _ := strings.Cut(v, "="); secretName().MatchString(name) && !strings.HasSuffix(name, "FILE") {
			all = append(all, value)
		}
	}
	line := strings.Join(args, " ")
	for _, part := range namedSecret().FindAllStringSubmatch(line, -1) {
		all = append(all, strings.Trim(part[2], `"';`))
	}
	for word := range strings.FieldsSeq(line) {
		if value, ok := strings.CutPrefix(word, "-p"); ok && strings.Trim(value, "0123456789") != "" { // MySQL's password, not a port
			all = append(all, strings.Trim(value, `"';`))
		}
	}
	for _, part := range secretArgument().FindAllStringSubmatch(line, -1) {
		all = append(all, strings.Trim(part[1], `"';`))
	}
	all = slices.DeleteFunc(all, func(s string) bool { return len(s) < 4 }) // it would match ordinary words
	slices.SortFunc(all, func(a, b string) int { return len(b) - len(a) })
	return all
}
