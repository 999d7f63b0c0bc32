package guardiancmd

import (
	"holdfast/cmd/holdfast/internal/cli"
	"holdfast/internal/alarm/health"
	"holdfast/internal/format/prose"
	"holdfast/internal/margin"
	"holdfast/internal/visible"
	"holdfast/ledger"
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
	case a.JSON:
		a.Emit(marginMessage{ch.ID().String(), name, r})
	case r.Level.NeedsPerson():
		a.Warn("the margin%s is reduced: %s; %s", of, r.Margin, health.NextForGuardian(r))
	case !margin.Vault{Charter: ch}.IsOneStore():
		a.Say("margin%s: %s", of, r.Margin)
	}
}
