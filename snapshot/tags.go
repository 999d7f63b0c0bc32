package snapshot

import (
	"fmt"
	"strings"
	"sync/atomic"
)

// CacheTag is the first line of a CACHEDIR.TAG (bford.info/cachedir).
const CacheTag = "Signature: 8a477f597d28d172789f06886806bc55"

// TagRule leaves out what is in a directory beside a file of that name.
type TagRule struct {
	name   string
	header []byte // the file must begin with this
	text   string // the rule as it was given; empty for --exclude-caches
	used   *atomic.Bool
}

// Name returns the name of the file.
func (t TagRule) Name() string { return t.name }

// Header returns what the file must begin with.
func (t TagRule) Header() []byte { return t.header }

// Text returns the rule as it was given. It is empty for --exclude-caches.
func (t TagRule) Text() string { return t.text }

// Used returns the flag that a backup sets when the rule leaves something out.
func (t TagRule) Used() *atomic.Bool { return t.used }

// TagRules parses rules of the form NAME or NAME:HEADER, and adds the rule of CACHEDIR.TAG if caches is set.
func TagRules(ifPresent []string, caches bool) ([]TagRule, error) {
	var rules []TagRule
	for _, s := range ifPresent {
		name, header, _ := strings.Cut(s, ":")
		if name == "" || name == "." || name == ".." || strings.ContainsAny(name, "/\x00") {
			return nil, fmt.Errorf("%w: %q names no file", ErrPattern, s)
		}
		rules = append(rules, TagRule{name, []byte(header), s, new(atomic.Bool)})
	}
	if caches {
		rules = append(rules, TagRule{"CACHEDIR.TAG", []byte(CacheTag), "", new(atomic.Bool)})
	}
	return rules, nil
}
