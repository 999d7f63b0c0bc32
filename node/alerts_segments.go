package node

import (
	"fmt"

	"holdfast/internal/remedy"
)

// ofSegments says what is wrong with segments for which no holder is at fault.
func ofSegments(s Status) []Alert {
	if len(s.IllCoded) == 0 {
		return nil
	}
	first := s.IllCoded[0]
	return []Alert{{
		Severity: Warning, Category: "segments",
		Text:   fmt.Sprintf("%d blocks of data were encoded incorrectly by their writer and cannot be repaired", len(s.IllCoded)),
		Detail: fmt.Sprintf("the first is %s of lane %s in vault %s", first.Segment, first.Lane, first.Vault),
		Remedy: remedy.Stepf("tell the vault's owner: that device's backups must be made again with a working copy of holdfast"),
	}}
}
