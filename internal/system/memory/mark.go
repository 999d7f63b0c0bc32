package memory

import (
	"strings"

	"holdfast/internal/prose"
)

// Mark is the kernel's counts of kills for memory at the start of a process. If the process leaves its work
// unfinished, they show why. The zero value shows nothing.
type Mark struct {
	Boot         string `json:"boot"`
	Limit        int64  `json:"limit"`
	MachineKills int64  `json:"machine_kills"`
	Group        string `json:"group"`
	GroupID      uint64 `json:"group_id"`
	GroupKills   int64  `json:"group_kills"`
}

// NewMark returns the mark of this process. It is zero on other systems than Linux.
func NewMark() Mark { return markAt("/", Current().Limit) }

func markAt(root string, limit int64) Mark {
	boot, g := bootID(root), ownGroup(root)
	if boot == "" {
		return Mark{}
	}
	return Mark{Boot: boot, Limit: tightest(limit, g.limit()), MachineKills: machineKills(root), Group: g.dir, GroupID: g.identity(), GroupKills: g.kills()}
}

func bootID(root string) string {
	return strings.TrimSpace(readText(root, "proc/sys/kernel/random/boot_id"))
}

func machineKills(root string) int64 { return counter(readText(root, "proc/vmstat"), "oom_kill") }

// Cause words why a process that has vanished was killed, as in "was killed " + cause. It is empty unless the kernel has
// killed for memory since the mark. The count of the process's own cgroup decides. Once that is gone, as after a
// service or a container has ended, the count of the whole machine makes it probable.
func (m Mark) Cause() string { return m.causeAt("/") }

func (m Mark) causeAt(root string) string {
	if m.Boot == "" || m.Boot != bootID(root) {
		return ""
	}
	cause := "for lack of memory"
	if m.Limit > 0 {
		cause += " (limit: " + prose.FormatSize(m.Limit) + ")"
	}
	g := group{dir: m.Group}
	isCounted := m.GroupKills >= 0 && g.identity() == m.GroupID
	switch {
	case isCounted && g.kills() > m.GroupKills:
		return cause
	case !isCounted && machineKills(root) > m.MachineKills:
		return "probably " + cause
	}
	return ""
}
