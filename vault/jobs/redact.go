package jobs

import (
	"net/url"
	"regexp"
	"strings"
)

var anyURL = regexp.MustCompile(`://[^\s"]+`)

// Redact leaves only the scheme and host of each URL in a text: login, path and query may be secrets.
func Redact(text string) string {
	return anyURL.ReplaceAllStringFunc(text, func(rest string) string {
		u, err := url.Parse("any" + rest)
		if err != nil || strings.Contains(u.Path+u.RawQuery+u.Fragment, "@") { // the host may be half of a login
			return "://..."
		}
		return "://" + u.Host + "/..."
	})
}

func isWebAddress(text string) bool {
	u, err := url.Parse(text)
	return err == nil && (u.Scheme == "https" || u.Scheme == "http") && u.Host != "" && !strings.ContainsAny(text, " \t\r\n\f\"")
}
