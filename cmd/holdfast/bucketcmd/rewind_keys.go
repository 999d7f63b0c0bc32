package bucketcmd

import (
	"encoding/json"

	"holdfast/app/messages"
	"holdfast/bucket/changes"
	"holdfast/cmd/holdfast/cli"
	"holdfast/cmd/holdfast/gateways"
	"holdfast/gateway/bucketpast"
	"holdfast/internal/prose"
	"holdfast/internal/typed"
)

// printItems returns what has ended the lines.
func (r rewind) printItems(a *cli.App, lines *json.Decoder) error {
	for {
		var item bucketpast.Item
		if err := lines.Decode(&item); err != nil {
			return err
		}
		action, words := actionOf(item.Kind)
		name := item.Key + prose.Mark(item.Setting, " (of the bucket)")
		a.Report(messages.RewindKey{
			Bucket: r.name, Key: item.Key, Setting: item.Setting, Action: action, Conflict: string(item.Conflict), Time: cli.TimeIfSet(item.Time), KeyID: item.Author.ID, KeyName: item.Author.Name,
		}, func() {
			if item.Conflict == "" {
				a.Printf("%-10s  %s\n", words, name)
			} else {
				a.Printf("%-10s  %s\n", "conflict", name)
				for _, line := range prose.Fold(conflictText(item), "", 76) {
					a.Printf("    %s\n", line)
				}
			}
		})
	}
}

func actionOf(effect changes.Kind) (action, words string) {
	switch effect {
	case "":
		return "none", ""
	case changes.Added:
		return "back", "bring back"
	case changes.Deleted:
		return "gone", "remove"
	case changes.Replaced, changes.Metadata:
		return "changed", "set back"
	}
	return "other", string(effect)
}

func conflictText(item bucketpast.Item) string {
	other := "the change of " + typed.FormatTime(item.Time) + " by " + gateways.AuthorText(item.Author)
	switch {
	case item.Conflict == changes.Irreversible && item.Setting:
		return "the bucket and its object lock stay, and versioning can only be suspended"
	case item.Conflict == changes.Irreversible:
		return "stays, since the parts of its earlier content were replaced"
	case item.Conflict == changes.ChangedBetween:
		return "goes back only to " + other
	case item.Time.IsZero():
		return "keeps a change that was made during the rewind"
	}
	return "keeps " + other
}
