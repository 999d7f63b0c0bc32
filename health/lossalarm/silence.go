package lossalarm

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"time"

	"holdfast/internal/concern"
	"holdfast/internal/remedy"
	"holdfast/internal/system/atomicfile"
	"holdfast/internal/typed"
	"holdfast/snapshot/dblog"
	"holdfast/vault/local"
	"holdfast/vault/local/statefile"
)

// This file holds the alarm for a database's log that has stopped, and how a person ends it on one machine.

// SilenceID names a log's silence in an answer.
const SilenceID = "silence"

// LastWrite says since when a log's bucket has got no record.
type LastWrite struct {
	Time    time.Time `json:"time"`
	IsEmpty bool      `json:"empty,omitzero"` // no record is known, and Time is when the bucket was made
}

// Silences is what one profile knows of silent logs, by the names of their databases.
type Silences struct {
	Found    map[string]LastWrite `json:"found,omitempty"`    // by the profile's gateways
	Accepted map[string]time.Time `json:"accepted,omitempty"` // a silence that began by then is intended
}

func silenceFile(h local.Home, name string) atomicfile.JSONFile {
	f := statefile.LogSilences.In(h.VaultDir(name))
	return atomicfile.JSONFile{Path: f.Path, Limit: int64(f.Limit), OnDamage: atomicfile.ReportDamage, LockWait: bookLockTime}
}

// ReadSilences returns none if there is no file, and with an error.
func ReadSilences(h local.Home, name string) (Silences, error) {
	return atomicfile.LoadJSON[Silences](silenceFile(h, name))
}

// SaveFound replaces the silences that the gateways of a profile have found.
func SaveFound(ctx context.Context, h local.Home, name string, found map[string]LastWrite) error {
	_, err := atomicfile.UpdateJSON(ctx, silenceFile(h, name), func(s *Silences) { s.Found = found })
	return err
}

// AcceptSilence keeps a profile from raising the alarm for a database until its next record. It may come before the
// alarm, and reports whether that stood. It uses no network.
//
// SPEC: `loss accept --bucket` ends that alarm on one machine, until the bucket's next write.
func AcceptSilence(ctx context.Context, h local.Home, name, database string, now time.Time) (stood bool, _ error) {
	_, err := atomicfile.UpdateJSON(ctx, silenceFile(h, name), func(s *Silences) {
		last, isFound := s.Found[database]
		stood = isFound && !s.IsAccepted(database, last.Time)
		if s.Accepted == nil {
			s.Accepted = map[string]time.Time{}
		}
		s.Accepted[database] = slices.MaxFunc([]time.Time{now, last.Time}, time.Time.Compare) // the writer's clock may be ahead
	})
	return stood, err
}

// IsAccepted reports whether a silence that began at some time is intended.
func (s Silences) IsAccepted(database string, since time.Time) bool {
	accepted, isKnown := s.Accepted[database]
	return isKnown && !since.After(accepted)
}

// Concerns returns one of the kind LogSilent for each silence that is found and not accepted.
func (s Silences) Concerns() (all []concern.Concern) {
	for _, database := range slices.Sorted(maps.Keys(s.Found)) {
		if last := s.Found[database]; !s.IsAccepted(database, last.Time) {
			all = append(all, Silent(database, last))
		}
	}
	return all
}

// OfSilences returns what the gateways of a profile have found. It uses no network.
func OfSilences(h local.Home, name string, _ time.Time) ([]concern.Concern, error) {
	s, err := ReadSilences(h, name)
	return s.Concerns(), err
}

// Silent words the silence of a database's log. The key is the database's name.
func Silent(database string, last LastWrite) concern.Concern {
	subject := fmt.Sprintf("the log of database %s is silent: no record has arrived since %s, so later changes cannot be restored", database, typed.FormatTime(last.Time))
	if last.IsEmpty {
		subject = fmt.Sprintf("the log of database %s is silent: its bucket has no record", database)
	}
	lost := remedy.Stepf("%v", RestoreDatabase(database)).When("if that machine is lost").OnlyIf(!last.IsEmpty)
	return concern.Concern{Kind: LogSilent, Key: database, Severity: concern.Critical, Subject: subject}.With(slices.Insert(ForSilentLog(database), 1, lost)...)
}

// ForSilentLog returns the steps for a machine that expects a database's seconds, and does not send them itself.
func ForSilentLog(database string) remedy.Plan {
	accept := remedy.Command{"loss", "accept", "--bucket", dblog.Bucket(database), "--only", SilenceID}
	return remedy.Plan{
		remedy.Stepf("find the cause on the database's machine with %v", remedy.Command{"status"}),
		remedy.Stepf("end this alarm on this machine with %v", accept).When("if the log was turned off on purpose"),
	}
}

// RestoreDatabase returns the command that brings back a database's last second.
func RestoreDatabase(database string) remedy.Command {
	return remedy.Command{"restore", "--database", database, "--target", "DIR"}
}
