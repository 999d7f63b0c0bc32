package vaultcmd

import (
	"holdfast/app/messages"
	"holdfast/cmd/holdfast/cli"
	"holdfast/vault/holders"
)

// ShowLeftOut names the operators that a new vault cannot use, each with the reason.
func ShowLeftOut(a *cli.App, all []holders.Unusable) {
	for _, u := range all {
		a.WarnAs(messages.WarnOperatorLeftOut, "%s is left out: %s", u.Who(), u.Why.Text())
	}
}

// emitUnusable gives scripts the operators for which a command has failed.
func emitUnusable(a *cli.App, all []holders.Unusable) {
	if len(all) > 0 {
		a.ReportErr(unusableMessage{unusableOf(all)}, func() {})
	}
}

func unusableOf(all []holders.Unusable) []messages.Unusable {
	out := []messages.Unusable{}
	for _, u := range all {
		out = append(out, messages.Unusable{Operator: u.Operator.String(), Name: u.Name, Reason: u.Why, Message: u.Why.Text()})
	}
	return out
}
