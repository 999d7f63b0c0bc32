package fromcopy

import (
	"fmt"

	"holdfast/app/messages"
	"holdfast/cmd/holdfast/cli"
	"holdfast/cmd/holdfast/exit"
	"holdfast/internal/remedy"
	"holdfast/internal/typed"
	"holdfast/offsite/firstupload"
	"holdfast/recovery/download"
)

// This file words a first upload that has not finished, for every command that reads a copy.

// maxEarlier is how many earlier vaults are named.
const maxEarlier = 3

// unfinishedMessage is printed by the commands that read an off-site copy whose first upload has not brought its newest snapshot.
type unfinishedMessage struct {
	Address string         `json:"address"`        // of the copy
	Earlier []earlierVault `json:"earlier_vaults"` // at the same place, the last written first; their kits may restore more
}

type earlierVault struct {
	Vault      string   `json:"vault"`
	LastUpload cli.Time `json:"last_upload"` // of its newest entry
}

func (unfinishedMessage) MessageType() string { return "offsite_unfinished" }

// Unfinished is a first upload with the place of its copy.
type Unfinished struct {
	download.Unfinished
	Address string // as a further command takes it
	KeyFile string // of --key-file; may be empty
}

// LacksNewest reports false for the zero value, and for a copy whose first upload has finished.
func (u Unfinished) LacksNewest() bool { return len(u.Awaited) > 0 }

// Print warns before anything long begins.
func (u Unfinished) Print(a *cli.App, place string) {
	if len(u.InDoubt) > 0 {
		a.WarnAs(messages.WarnNewerBackups, "the newest backups may be missing: the note that says whether the first upload to this copy has finished is absent or damaged; "+
			"an old copy can be complete without it")
		nameEarlier(a, u.InDoubt)
	}
	if !u.LacksNewest() {
		return
	}
	a.WarnAs(messages.WarnNewerBackups, "%v, so its newest backups are missing", firstupload.ErrUnfinished)
	m := unfinishedMessage{Address: place, Earlier: nameEarlier(a, u.Earlier)}
	a.Record(m)
}

// nameEarlier warns of the first few vaults, and returns those.
func nameEarlier(a *cli.App, all []download.EarlierVault) []earlierVault {
	named := []earlierVault{}
	for _, v := range all[:min(len(all), maxEarlier)] {
		named = append(named, earlierVault{v.ID.String(), cli.Time(v.Last)})
		a.Warn("an earlier vault is at the same place, and its kit may restore more: %s, last upload %s", v.ID, typed.FormatTime(v.Last))
	}
	return named
}

// Err returns nil unless the copy LacksNewest. Done says what the command has done with the rest.
// Wanted are the flags with which a recovery gets the same kind of data, and its target.
//
// SPEC: If an entry of the note is absent, a recovery restores what is there, exits with 3, and names the earlier vaults at that place.
func (u Unfinished) Err(done string, wanted ...string) error {
	if !u.LacksNewest() {
		return nil
	}
	err := fmt.Errorf("%s: %w", done, firstupload.ErrUnfinished)
	if len(u.Earlier) == 0 {
		return exit.WithRemedy(err, exit.Unread,
			remedy.Remedy{Text: "let the upload finish if its machine still runs; otherwise try another copy, after a move also with the old kit"})
	}
	command := remedy.Command{"recover", "--offsite", u.Address}
	if u.KeyFile != "" {
		command = command.With("--key-file", u.KeyFile)
	}
	if len(wanted) == 0 {
		wanted = []string{"--list"}
	}
	return exit.WithRemedy(err, exit.Unread,
		remedy.Remedy{Text: "the earlier vault there may have newer backups; use its kit", Command: command.With("--phrase-file", "OLD-KIT").With(wanted...)})
}
