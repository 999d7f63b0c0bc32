package web

import (
	"regexp"

	"holdfast/health/situation"
	"holdfast/internal/visible"
	"holdfast/vault/failure"
)

// This file holds the rule that the page shows no error in the words of Go, libp2p or the operating system.
// It works on texts, because most errors reach the page through a file or another process.

// rewording replaces one phrase of a library.
type rewording struct {
	raw   *regexp.Regexp
	plain string
}

// rewordings are applied in order: first the calls that have failed, and then the reasons.
var rewordings = func() (all []rewording) {
	for _, pair := range [][2]string{
		{`(?s) ?\(?failed to dial.*`, ""},
		{`\b(?:Get|Head|Put|Post|Delete) "\w+://([^/"]*)[^"]*": (?:(?:dial|read|write) tcp[46]?(?: \S+)?: )?`, "$1: "},
		{`\b(?:dial|read|write) (?:tcp|udp|unix)[46]? (?:\S+->)?(\S+): `, "$1: "},
		{`\bdial (?:tcp|udp)[46]?: `, ""},
		{`\blookup (\S+?)(?: on \S+)?: (?:no such host|server misbehaving)`, "the name $1 cannot be found"},
		{`(^|[:;] |\()(?:open|openat|l?stat|statfs|mkdir|readlink|readdirent|read|write|remove|fork/exec) ((?:/|[A-Z]:\\)[^:]*): `, "$1$2: "},
		{`: (?:connect|read|write): `, ": "},
		{`\bconnection refused\b`, "no program answers there"},
		{`\b(?:no route to host|network is unreachable)\b`, "that machine cannot be reached"},
		{`\b(?:context deadline exceeded(?: \(Client\.Timeout[^)]*\))?|i/o timeout|net/http: [\w ]*timeout[\w ]*)`, "no answer came in time"},
		{`\b(?:connection reset by peer|broken pipe|stream reset|use of closed network connection)\b`, "the connection was cut"},
		{`\b(?:unexpected )?EOF\b`, "the data ends too early"},
		{`\bcontext canceled\b`, "it was interrupted"},
		{`\b(?:tls: failed to verify certificate: )?x509: `, "the server's certificate is refused: "},
		{`\bno such file or directory\b`, "it does not exist"},
		{`\bpermission denied\b`, "this user has no access"},
		{`\binput/output error\b`, "the disk reports a fault"},
		{`\bno space left on device\b`, "the disk is full"},
		{`\bdisk full: (.*the disk is full)`, "$1"},
		{`: toml: line (\d+)\b.*`, " has a mistake in line $1"},
		{`:?\n\s*(\S)`, "; $1"},
		{`\bexit status (\d+)\b`, "the command has ended with code $1"},
	} {
		all = append(all, rewording{regexp.MustCompile(pair[0]), pair[1]})
	}
	return all
}()

// plainly makes the text of an error plain, visible and short.
func plainly(text string) string { return foreign(reworded(text)) }

// plainlyWhole is plainly for a text that ends with commands, and whose source limits its length.
func plainlyWhole(text string) string { return visible.Text(reworded(text)) }

func reworded(text string) string {
	for _, r := range rewordings {
		text = r.raw.ReplaceAllString(text, r.plain)
	}
	return text
}

// causeOf words an error as a command would; empty for nil.
func causeOf(err error) string { return causeIn(situation.Store{}, err) }

// causeIn speaks of disks if a vault has only this machine's store.
func causeIn(store situation.Store, err error) string {
	switch {
	case err == nil:
		return ""
	case store.Alone:
		return plainly(failure.RewordForDisks(err.Error(), err))
	}
	return plainly(failure.Reword(err.Error(), err))
}
