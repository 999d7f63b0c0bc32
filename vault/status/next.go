package status

import (
	"errors"
	"slices"

	"holdfast/erasure"
	"holdfast/internal/vault/bucketview"
	"holdfast/ledger"
	"holdfast/vault/poll"
)

// StepKind is what the owner should do next. The command line and the web page each have words for it.
type StepKind string

// The steps.
const (
	StepNone         StepKind = "none"
	StepBackup       StepKind = "backup"        // make a backup: the vault has none
	StepUndo         StepKind = "undo"          // bring the snapshots back from the trash
	StepCheck        StepKind = "check"         // read all data
	StepAskOperators StepKind = "ask_operators" // whether nodes were restored from old images
	StepBringBack    StepKind = "bring_back"    // Names
	StepReplace      StepKind = "replace"       // bring back Names, or put other operators in their place
	StepWait         StepKind = "wait"          // for the members to repair
	StepBackupAgain  StepKind = "backup_again"  // the members' ledgers were full
	StepChangeCode   StepKind = "change_code"   // to Code
	StepCertify      StepKind = "certify"       // Names must renew their certificates
	StepMoreSpace    StepKind = "more_space"
	StepFinishChange StepKind = "finish_change"
	StepRenewVotes   StepKind = "renew_votes"
	StepStartGateway StepKind = "start_gateway" // it commits the open logs of the buckets
	StepRetry        StepKind = "retry"         // when more nodes answer
	StepAskReader    StepKind = "ask_reader"    // only a device that may read can check the buckets
)

// Step is the next step, with the operators or the code that it is about.
type Step struct {
	Kind  StepKind
	Names []string
	Code  erasure.Code `json:",omitzero"`

	// The operators in Behind are silent because their Relays are. Names has the relays in their place.
	Relays, Behind []string `json:",omitzero"`
}

// BringBack returns the step for silent operators. One that is cut off with its relays can do nothing about it.
func (st Status) BringBack(silent []string) Step {
	s := Step{Kind: StepBringBack}
	for _, name := range silent {
		i := slices.IndexFunc(st.Reach.Stranded, func(r Relayed) bool { return r.Name == name })
		if i < 0 {
			s.Names = append(s.Names, name)
			continue
		}
		s.Behind, s.Relays = append(s.Behind, name), append(s.Relays, st.Reach.Stranded[i].Through...)
	}
	slices.Sort(s.Relays)
	s.Relays = slices.Compact(s.Relays)
	s.Names = slices.Concat(s.Relays, slices.DeleteFunc(s.Names, func(name string) bool { return slices.Contains(s.Relays, name) }))
	return s
}

// Next returns the step that answers the verdict.
func (st Status) Next(standing poll.Standing) Step {
	switch f := st.Findings(standing); f.Verdict() {
	case VerdictSafe:
		return Step{Kind: StepNone}
	case VerdictEmpty, VerdictDeleted:
		if st.InTrash() {
			return Step{Kind: StepUndo}
		}
		return Step{Kind: StepBackup}
	case VerdictUnknown:
		return st.NextForDoubt(f, standing)
	case VerdictNoBackups:
		return st.NextForBackups(standing)
	case VerdictWrong, VerdictDoubtful:
		return Step{Kind: StepCheck}
	}
	return st.NextForShards(st.charter, standing)
}

// NextForDoubt returns the step that answers the verdict unknown.
func (st Status) NextForDoubt(f Findings, standing poll.Standing) Step {
	switch {
	case len(standing.Older) > 0:
		return Step{Kind: StepAskOperators}
	case !errors.Is(f.Doubt, bucketview.ErrUnchecked):
		return st.BringBack(standing.Silent)
	case !f.Accepts:
		return st.NextForBackups(standing)
	case errors.Is(f.Doubt, bucketview.ErrBlind):
		return Step{Kind: StepAskReader}
	}
	return Step{Kind: StepRetry}
}

// OnlyLimited reports whether nothing but the members' full ledgers stops backups.
func (st Status) OnlyLimited() bool { return st.Limited && st.Voters.Accept() && st.Room.Enough() }

// NextForBackups returns what makes backups possible again.
func (st Status) NextForBackups(standing poll.Standing) Step {
	switch {
	case st.OnlyLimited():
		return Step{Kind: StepBackupAgain}
	case st.Voters.Accept() && len(st.Room.Codes) > 0:
		return Step{Kind: StepChangeCode, Code: st.Room.Codes[0]}
	case len(st.Room.Expired) > 0 && !st.Room.Enough():
		return Step{Kind: StepCertify, Names: st.Room.Expired}
	case st.Voters.Accept() && len(standing.Silent) == 0:
		return Step{Kind: StepMoreSpace}
	case !st.Voters.Accept() && st.Voters.Able+st.Frozen >= st.Voters.Quorum:
		return Step{Kind: StepFinishChange}
	case len(st.Voters.Lost) > 0:
		return Step{Kind: StepRenewVotes}
	}
	return st.BringBack(standing.Silent)
}

// NextForShards returns what brings missing shards back.
func (st Status) NextForShards(ch ledger.Charter, standing poll.Standing) Step {
	away, stuck := st.Away(ch)
	switch {
	case standing.Answers < ch.Quorum() && len(standing.Silent) > 0:
		return st.BringBack(standing.Silent)
	case st.Whole() && st.Buckets.Alarm() == bucketview.Thin:
		return Step{Kind: StepStartGateway}
	case len(away) == 0 && st.Voters.Accept() && !st.Room.Enough(): // nor for repair
		return st.NextForBackups(standing)
	case st.Report.LostCount > 0 && len(away) > 0, len(st.BringBack(away).Relays) > 0:
		return st.BringBack(away)
	case stuck:
		return Step{Kind: StepReplace, Names: away}
	}
	return Step{Kind: StepWait}
}
