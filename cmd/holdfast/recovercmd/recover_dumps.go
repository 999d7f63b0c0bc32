package recovercmd

import (
	"fmt"
	"os"
	"slices"
	"strings"

	"holdfast/app/messages"
	"holdfast/internal/prose"
	"holdfast/internal/system/shell"
	"holdfast/internal/typed"
	"holdfast/recovery/putback"
	"holdfast/recovery/settings"
)

// This file holds the commands that load dumps. A thief can claim to be a successor, so no dump is hidden.

// findLoads adds a step for each stream that was restored, the oldest first.
func (p *plan) findLoads() {
	restored := slices.DeleteFunc(slices.Clone(p.dumps), func(d source) bool {
		info, err := os.Lstat(d.restored)
		return err != nil || !info.Mode().IsRegular() || !putback.IsPlain(d.restored)
	})
	for i, d := range slices.Backward(p.dumps) {
		if !slices.Contains(restored, d) {
			continue
		}
		dump, generated := dumpOf(d, p.machines)
		step := messages.NextStep{Kind: stepLoad, Text: "If " + d.restored + " is a dump, load it before you resume its job."}
		if generated {
			p.dumps[i].product = dump.Product
			step.Text, step.Command = "Start a new, empty "+dump.Product+" server, and load its dump:", loadCommand(dump, d.restored)
		}
		isOutdone := generated && p.isOutdone(d, dump.Product)
		if isOutdone || p.incident.hasLogOf(d) {
			continue
		}
		p.steps = append(p.steps, p.amongOthers(step, d, restored))
	}
}

// amongOthers adds to a dump's step whose it is, and how it stands to the other dumps of its name.
//
// Where a machine's successor has a newer dump of the same name, the older command is printed as a comment.
func (p *plan) amongOthers(step messages.NextStep, d source, all []source) messages.NextStep {
	others := slices.DeleteFunc(slices.Clone(all), func(other source) bool { return other.old != d.old || other == d })
	if i := slices.IndexFunc(others, func(newer source) bool { return p.succeeds(newer, d) }); i >= 0 {
		step.Text = fmt.Sprintf("Host %q claims to have replaced it, and has a newer one. Load %s only if you distrust that.", others[i].host, d.restored)
		if step.Command != "" {
			step.Command = "# " + strings.ReplaceAll(step.Command, "\n", "\n# ")
		}
	} else if slices.ContainsFunc(others, func(other source) bool { return !p.succeeds(d, other) }) {
		step.Text = "Another machine has one of that name; never load both into one server. " + step.Text
	}
	step.Text = fmt.Sprintf("Host %q stored %s at %s. %s", d.host, d.old, typed.FormatTime(d.time), step.Text)
	return step
}

// succeeds reports whether a source is newer than another, and its machine claims the place of the other's:
// it has resumed its settings, has its host name, or is the same machine under a new name.
func (p *plan) succeeds(newer, older source) bool {
	if !newer.time.After(older.time) {
		return false
	}
	if newer.device == older.device { // it may also back up several hosts, but not with one job
		return newer.host != older.host && newer.job != "" && newer.job == older.job
	}
	return newer.host == older.host || slices.ContainsFunc(p.machines, func(m settings.Machine) bool {
		return m.Device == newer.device && slices.Contains(m.Succeeds, older.device)
	})
}

// dumpOf recognizes a dump that setup has generated. If the vault lacks the command, it goes by the names that setup gives.
func dumpOf(d source, machines []settings.Machine) (_ settings.Dump, generated bool) {
	for _, m := range machines {
		i := slices.IndexFunc(m.Jobs, func(j settings.Job) bool { return j.Name == d.job })
		if m.Host == d.host && i >= 0 && !m.Drafted {
			return m.Jobs[i].Dump()
		}
	}
	name, _, _ := strings.Cut(d.job, "-")
	switch {
	case d.old != d.job+".sql":
	case name == "postgresql":
		return settings.Dump{Product: settings.PostgreSQL, User: prose.Mark(os.Geteuid() == 0, "postgres")}, true
	case name == "mysql":
		return settings.Dump{Product: settings.MySQL}, true
	}
	return settings.Dump{}, false
}

// loadCommand reaches the server as the dump did.
func loadCommand(d settings.Dump, file string) string {
	var as []string
	switch {
	case d.Container.Name != "":
		as = d.Container.Words()
	case d.User != "" && os.Geteuid() == 0:
		as = []string{"runuser", "-u", d.User, "--"}
	case d.User != "":
		as = []string{"sudo", "-u", d.User, "--"}
	}
	client := func(program string, args ...string) string {
		return shell.Words(slices.Concat(as, []string{program}, d.Server, args)...)
	}
	input := " < " + shell.Quote(file)
	if d.Product == settings.PostgreSQL {
		return client("psql", "--quiet", "postgres") + input
	}
	program := "mysql"
	if d.Program == "mariadb-dump" {
		program = "mariadb"
	}
	return client(program, "-e", "SET GLOBAL max_allowed_packet=1073741824") + " && " +
		client(program, "--max-allowed-packet=1G") + input + " && " + client(program, "-e", "FLUSH PRIVILEGES")
}
