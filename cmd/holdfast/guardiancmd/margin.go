package guardiancmd

import (
	"holdfast/cmd/holdfast/cli"
	"holdfast/health"
	"holdfast/internal/prose"
	"holdfast/internal/visible"
	"holdfast/ledger"
	"holdfast/placement/margin"
)

// marginMessage is printed by guardian requests if members report the vault's margin.
type marginMessage struct {
	Vault     string `json:"vault"`
	VaultName string `json:"vault_name,omitempty"`
	margin.Report
}

func (marginMessage) MessageType() string { return "margin" }

// tellMargin writes to standard error, since scripts read the lines of requests. Name may be empty.
func tellMargin(a *cli.App, name string, ch ledger.Charter, r margin.Report) {
	of := prose.Mark(name != "", " of vault "+visible.Name(name))
	switch {
	case r.Level == "":
	default:
		a.Report(marginMessage{ch.ID().String(), name, r}, func() {
			switch {
			case r.Level.NeedsPerson():
				a.Warn("the margin%s is reduced: %s; %s", of, r, health.NextForGuardian(r))
			case !margin.Vault{Charter: ch}.IsOneStore():
				a.Say("margin%s: %s", of, r)
			}
		})
	}
}
