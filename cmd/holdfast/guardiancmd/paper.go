package guardiancmd

import (
	"holdfast/cmd/holdfast/cli"
	"holdfast/recovery/paper"
	"holdfast/vault/devices"
	"holdfast/vault/local"
)

// keepSharePage writes a guardian's share as a page for printing.
func keepSharePage(a *cli.App, l paper.Language, own devices.OwnShare, holder, path string) error {
	page, err := l.SharePage(own.File, holder, paper.PeopleOf(own.Charter))
	if err != nil {
		return err
	}
	if err := local.WriteNew(path, page); err != nil {
		return err
	}
	a.Report(sharePageMessage{Vault: own.File.Vault.String(), Page: path}, func() {
		a.Printf("page %s (for printing; as secret as your key)\n", cli.FileName(path))
		a.Say("print %s and keep it apart from your key file; then delete the file", path)
	})
	return nil
}
