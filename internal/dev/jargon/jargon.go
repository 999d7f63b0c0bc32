package jargon

import "regexp"

// A term counts only as a word of its own, so flags and paths keep their names.
var networkTerm = regexp.MustCompile(`(?i)(?:^|[\s(])(?:operators?|members?|shards?|holders?|nodes?|connection|dial)(?:$|[\s,;:)']|\.(?:$|\s))`)

// SpeaksOfNetwork reports whether a text has a term that means nothing to a person who has only disks.
func SpeaksOfNetwork(text string) bool { return networkTerm.MatchString(text) }
