package situation

import (
	"path/filepath"
	"slices"

	"holdfast/internal/prose"
	"holdfast/internal/remedy"
	"holdfast/internal/system/linkguard"
	"holdfast/store/seats"
)

// This file holds the remedies for a store whose folders do not work.

// Next returns the remedies for Cause. The harmless one comes first, since a loose cable looks like a dead disk.
func (s Store) Next() remedy.Plan {
	switch {
	case s.IsBehindCopy():
		return s.fromCopy()
	case s.Elsewhere:
		return only(GoToStore, "switch that machine on, in the same network as this one, and run "+remedy.Here+" there", remedy.Command{"status"})
	case !s.HasFault() && s.IsExhausted():
		return freeDisk(s.exhausted()...)
	case !s.HasFault():
		log := filepath.Join(seats.HomeDir(s.home), "log")
		return only(RestartStore, "restart it with "+remedy.Here+", and try again; the log is "+log+", or that of its service", remedy.Command{"store", "stop"})
	case len(s.Moved()) > 0:
		return s.takeUpMoved()
	case s.Readable():
		return s.forFault(s.gravest())
	}
	return WithCopies(s.forFault(s.gravest()), s.Leads())
}

// gravest returns the faulty folder that is to be seen to first. Deleting files comes last.
func (s Store) gravest() Folder {
	faulty := s.Faulty()
	at := slices.IndexFunc(faulty, func(f Folder) bool { return !f.IsFull })
	return faulty[max(at, 0)]
}

func (s Store) forFault(f Folder) remedy.Plan {
	switch f.Fault {
	case Denied:
		return GiveAccess(f.Path)
	case Hidden:
		return only(AllowService, "give the service access to that disk; or let commands run the store themselves",
			remedy.Command{"store", "stop", "--remove-service"}, f.Path)
	case Replaced:
		return append(only(PlugInNewest, "plug in the disk that has replaced it", nil), s.ifDead("if that is dead"))
	case Hung:
		return append(only(CheckCable, "check the cable or the server of "+f.Path, nil, f.Path), s.ifDead("if the disk is broken"))
	case Failing:
		if f.IsFull {
			return freeDisk(f.Path)
		}
		if f.hasUsersLink {
			return only(MendDisk, linkguard.Advice, nil, f.Path)
		}
		last := s.ifDead("if the disk is broken")
		if last.Kind == ReadDisks {
			last.Text = "the backups can be read as they are"
		}
		return append(only(MendDisk, "correct that, and try again", nil, f.Path), last)
	}
	missing := pathsOf(s.with(Missing))
	plan := plugIn(missing)
	if !s.Readable() {
		plan = append(plan, only(UseNewPath, "if it has another path now", TakeUp("DIR"), missing...)...)
	}
	return append(plan, s.ifDead("if it is dead"))
}

func freeDisk(paths ...string) remedy.Plan {
	return only(FreeDisk, "free space there by deleting other files, but none of the store's, and try again", nil, paths...)
}

func plugIn(paths []string) remedy.Plan {
	return only(PlugIn, "plug in the disk with "+prose.Some(paths), nil, paths...)
}

// ifDead returns the remedy for faulty folders that are gone for good. Its text begins with the condition.
func (s Store) ifDead(condition string) remedy.Remedy {
	if s.Readable() {
		return Replace(condition, s.gravest().Path, "NEW")
	}
	if paths := s.Salvageable(); paths != nil {
		return ReadOffline(condition+", read what is there", paths...)
	}
	command := remedy.Command{"setup", "--store", "NEW", "--start-over"}
	if address := s.newestCopy(); address != "" {
		command = command.With("--from-offsite", address)
	}
	if len(s.Leads()) > 0 { // they are named in between
		condition = "if the store's disk is dead"
	}
	isPluggedIn := len(s.with(Missing)) < len(s.Faulty())
	text := condition + ", " + prose.Mark(isPluggedIn, "unplug it, and ") + "start over on a new one"
	return remedy.Remedy{Kind: StartOver, Text: text, Command: command, Destroys: true}
}

// WayOut returns the commands that get backups going again if the faulty folders are gone for good. While their data is
// within reach, it returns those that lead to the data.
func (s Store) WayOut() (commands []string) {
	switch {
	case len(s.Moved()) > 0:
		for _, f := range s.Moved() {
			commands = append(commands, TakeUp(f.FoundAt[0]).String())
		}
	case s.Readable():
		for _, f := range s.Faulty() {
			commands = append(commands, Replace("", f.Path, "NEW").String())
		}
	default:
		commands = []string{s.ifDead("").Command.String()}
	}
	return commands
}

// Replace returns the remedy that replaces a folder. Its command refuses to give up data.
func Replace(text, path, with string) remedy.Remedy {
	return remedy.Remedy{Kind: ReplaceDisk, Text: text, Command: remedy.Command{"store", "replace", path, with, "--phrase-file", "KIT"}}
}
