package situation

import (
	"fmt"
	"slices"

	"holdfast/internal/prose"
	"holdfast/internal/remedy"
	"holdfast/vault/replica"
	"holdfast/vault/status"
)

// This file holds the remedies that follow from a step alone.

// ChangeVault returns the command that changes the vault's rules.
func ChangeVault(flags ...string) remedy.Command {
	return remedy.Command{"vault", "change"}.With(flags...).With("--phrase-file", "KIT")
}

func inNetwork(s status.Step) remedy.Plan {
	switch {
	case len(s.Folders) > 0:
		return append(plugIn(s.Folders), Replace("if it is dead", s.Folders[0], "NEW"))
	case len(s.Full) > 0:
		return only(MakeRoomOnDisk, "delete other files on the disk with "+prose.Some(s.Full)+", or move to a larger one",
			remedy.Command{"store", "replace", s.Full[0], "NEW"}, s.Full...)
	}
	switch {
	case s.ThenFinish: // the general words name the command that ends the change
	case onlyLacksVolumes(s):
		return remedy.Plan{mountVolume(s.Partial)}
	case isAnnounced(s):
		return remedy.Plan{{Kind: KindOf(status.StepBringBack), Names: s.Names,
			Text: "wait for " + prose.Some(s.Names) + ", whose absence was announced, as for a move; if it lasts, ask the operator"}}
	}
	r := wordsOf(s).As(KindOf(s.Kind))
	r.Names, r.Destroys = s.Names, s.Kind == status.StepListLost
	if s.Kind == status.StepReplace && s.Irreplaceable {
		r.Kind = BringBackOrMove
	}
	return remedy.Plan{r}
}

// isAnnounced reports whether a step is only about servers that have announced their absence.
func isAnnounced(s status.Step) bool {
	isUnexplained := func(name string) bool {
		return !slices.ContainsFunc(s.Servers, func(down status.Server) bool { return down.Operator == name })
	}
	return len(s.Servers) > 0 && !slices.ContainsFunc(s.Names, isUnexplained) &&
		!slices.ContainsFunc(s.Servers, func(down status.Server) bool { return !down.Announced })
}

func onlyLacksVolumes(s status.Step) bool {
	return len(s.Partial) > 0 && len(s.Partial) == len(s.Names)
}

// mountVolume is the remedy for operators whose nodes answer, but lack a volume. Repair waits for that volume.
func mountVolume(operators []string) remedy.Remedy {
	return remedy.Remedy{
		Kind: KindOf(status.StepBringBack), Names: operators, Command: remedy.RemoveVolume("", "NAME").Command,
		Text: "ask " + prose.Some(operators) + " to mount the volume that holdfast node status names; if its disk is lost, the operator runs",
	}
}

// UnlessElsewhere adds to a plan for lost data that the vault's other machines may have copies which are unknown here.
func UnlessElsewhere(plan remedy.Plan) remedy.Plan {
	return withSearch(plan, ifElsewhere().As(KindOf(status.StepOtherCopy)))
}

func ifElsewhere() remedy.Remedy {
	return remedy.Stepf("run %v there", remedy.Command{"offsite", "run"}).When("if another machine keeps an off-site copy")
}

func wordsOf(s status.Step) remedy.Remedy {
	names, check, copyRun := prose.Some(s.Names), remedy.Command{"check", "--read-data"}, remedy.Command{"offsite", "run"}
	switch s.Kind {
	case status.StepBackup:
		return remedy.Command{"backup", "PATH"}.Step()
	case status.StepCheck:
		return check.Step()
	case status.StepListLost:
		return remedy.Stepf("no repair can bring it back; %v names what is lost; back that up again, and delete the damaged snapshots to end the alarm", check)
	case status.StepFromCopy:
		return remedy.Stepf("put it back from the off-site copy: %v", copyRun)
	case status.StepFetchCopy:
		return remedy.Stepf("plug in the disk with the off-site copy %s, then: %v", names, copyRun)
	case status.StepOtherCopy:
		return remedy.Stepf("%v; if none does, %v names what is lost", ifElsewhere(), check)
	case status.StepMakeRoom:
		return MoreSpace("", "repair has no free space, so ask "+names+" for more space", "SIZE")
	case status.StepMove:
		return remedy.Stepf("too few operators have their votes to rescue this vault, so move to a new one: %v", remedy.Command{"vault", "move"})
	case status.StepBackupAgain:
		return remedy.Stepf("run %v again; if it fails, its error names the limit", remedy.Command{"backup"})
	case status.StepChangeCode:
		return ChangeVault("--code", s.Code.String()).Step()
	case status.StepCertify:
		return remedy.Stepf("have %s renew their nodes' certificates: %v", names, remedy.Command{"operator", "certify", "--key", "FILE", "--dir", "DIR"})
	case status.StepMoreSpace:
		more := MoreSpace("", "ask the operators for more space", "SIZE")
		return remedy.Stepf("%v; %v shows whether this device's quota is used up", more, remedy.Command{"vault", "device", "list"})
	case status.StepFinishChange:
		return remedy.Stepf("finish the interrupted change of the vault, or %v", ChangeVault("--renew"))
	case status.StepRenewVotes:
		return remedy.Stepf("%v%s", ChangeVault("--renew"), prose.Mark(len(s.Outdated) > 0, ", "+replica.UnlessRebuilt(s.Outdated)))
	case status.StepReplace:
		return orReplace(s)
	case status.StepAddServer:
		return remedy.Stepf("%s; if that server is gone for good, its operator adds another, or the owner admits a new operator: %v",
			bringBack(s), ChangeVault("--admit", "NEW"))
	case status.StepStartGateway:
		serve := remedy.Command{"serve", "s3"}
		return remedy.Stepf("run %v on the gateway's machine; if that is gone: %v", serve, serve.With("--take-over", "--phrase-file", "KIT"))
	case status.StepAskOperators:
		return remedy.Stepf("ask the operators whether nodes are away or were restored from old images")
	case status.StepRetry:
		return remedy.Stepf("try again when more operators answer")
	case status.StepAskReader:
		return remedy.Stepf("run %v on a device that may read", remedy.Command{"status"})
	case status.StepWait:
		return remedy.Stepf("give the network time to repair, or hasten it: %v", remedy.Command{"repair"})
	}
	return remedy.Stepf("%s%v", bringBack(s), ThenFinish().After("; ").OnlyIf(s.ThenFinish))
}

// ThenFinish follows the words that bring operators back, in a vault that an unfinished change has stopped too.
func ThenFinish() remedy.Remedy {
	return remedy.Stepf("backups are stopped by an interrupted change too, so when they are back, the owner runs: %v", ChangeVault("--renew"))
}

func bringBack(s status.Step) string {
	text := "bring back " + prose.Some(s.Names) + Where(s.Servers)
	if len(s.Relays) == 0 {
		return text
	}
	return fmt.Sprintf("%s (%s can be reached only through the relay of %s)", text, prose.Some(s.Behind), prose.Some(s.Relays))
}

// Where follows the names of operators with the hosts of their servers that are down. It is empty if none is known.
func Where(servers []status.Server) string {
	var hosts []string
	for _, s := range servers {
		if s.Address != "" {
			hosts = append(hosts, prose.Mark(len(servers) > 1, s.Operator+" ")+"at "+s.Address)
		}
	}
	return prose.Mark(len(hosts) > 0, " ("+prose.Some(hosts)+")")
}

// Revive returns the ways to a member that spend no replacement. Its command rebuilds a server from its saved keys.
func Revive(s status.Step) remedy.Remedy {
	if onlyLacksVolumes(s) {
		return mountVolume(s.Partial)
	}
	return remedy.Remedy{
		Kind: KindOf(status.StepBringBack), Names: s.Names, Command: remedy.Command{"node", "resume", "--saved-keys", "FILE"},
		Text: bringBack(s) + "; if its disks are lost, its operator rebuilds it from its saved keys with " + remedy.Here,
	}
}

// IfGoneForGood begins the words of a step that replaces a member. It follows Revive.
func IfGoneForGood(s status.Step) string { return "if " + toReplace(s) + " is gone for good, " }

func toReplace(s status.Step) string {
	if len(s.Names) == 0 {
		return "OLD"
	}
	return s.Names[0]
}

// orReplace ends with the way to another operator that this vault allows.
func orReplace(s status.Step) remedy.Remedy {
	r := remedy.Stepf("%sthe owner runs: %v", IfGoneForGood(s), ChangeVault("--replace", toReplace(s)+"=NEW"))
	if s.Irreplaceable {
		r = remedy.Stepf("%sthe owner runs %v, since this vault refuses to replace it", IfGoneForGood(s), remedy.Command{"vault", "move"})
	}
	return r.After(Revive(s).String() + "; ") // its command is the operator's, on another machine
}
