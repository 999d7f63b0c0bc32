package clitest

import "regexp"

var (
	jargon = regexp.MustCompile(`(?i)\b(charter|member|quorum|shard|segment|erasure|lane|ledger|device|release|holder|DHT)\w*`)
	typed  = regexp.MustCompile(`holdfast\s+release\b|--device\b`)
)

// Jargon returns the words of a text that a beginner should not need. Released commands and flags keep their names.
func Jargon(text string) []string {
	return jargon.FindAllString(typed.ReplaceAllString(text, ""), -1)
}
