package logstore

// This file holds the rule that keeps programs that know no gaps from serving a volume whose logs they would overlook.
//
// SPEC: The guard is durable before a file with a gap is made, and is never removed.

import (
	"path/filepath"

	"holdfast/internal/system/linkguard"
	"holdfast/store/logs"
)

// guardText is for the operator, to whom an older program names this file.
const guardText = "The logs here need holdfast 1.3 or later. Do not delete this file: an older version would lose their writes.\n"

func (l *lane) guardPath() string { return filepath.Join(filepath.Dir(l.dir), logs.GuardName) }

func (l *lane) guard() error {
	if l.guarded {
		return nil
	}
	if err := l.mark(l.guardPath()); err != nil {
		return err
	}
	_ = linkguard.WriteFile(l.guardPath(), []byte(guardText), 0o600) // an empty guard serves too
	l.guarded = true
	return nil
}
