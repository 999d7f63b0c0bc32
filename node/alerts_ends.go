package node

import (
	"fmt"
	"time"

	"holdfast/internal/remedy"
	"holdfast/ledger"
	"holdfast/node/policy"
)

// This file holds what an operator is told about things that run out, from ledger.Notice ahead.

// expiresSoon is how long before it an end that takes the node out of service is critical.
const expiresSoon = 7 * 24 * time.Hour

func hintRenew() remedy.Remedy {
	return remedy.Stepf("renew it while the node runs: %v; if the operator's key is kept offline, begin with %v",
		remedy.Command{"operator", "certify", "--key", "FILE", "--dir", "DIR"}, remedy.Command{"node", "request", "--dir", "DIR", "--out", "node.req"})
}

func day(t time.Time) string { return t.UTC().Format(time.DateOnly) }

func severityOfEnd(end, now time.Time) Severity {
	if end.Sub(now) < expiresSoon {
		return Critical
	}
	return Warning
}

func ofCertificate(s Status, now time.Time) []Alert {
	if !ledger.NoticeDue(s.Expires, now) {
		return nil
	}
	one := Alert{Severity: severityOfEnd(s.Expires, now), Category: "certificate", Remedy: hintRenew()}
	if now.Before(s.Expires) {
		one.Text = fmt.Sprintf("the certificate expires on %s: the node then receives no backups and no repairs", day(s.Expires))
	} else {
		one.about = "expired" // a new alert, so that the log has it too
		one.Text = fmt.Sprintf("the certificate expired on %s: stored data can still be read, but the node receives no new data", day(s.Expires))
	}
	return []Alert{one}
}

// ofRosterEnd is for an operator that the roster still admits.
func ofRosterEnd(end, now time.Time) []Alert {
	if !ledger.NoticeDue(end, now) {
		return nil
	}
	return []Alert{{
		Severity: severityOfEnd(end, now), Category: "roster", about: "until",
		Text:   fmt.Sprintf("the list of operators (`roster` in node.toml) admits this operator only until %s: the other nodes then refuse this one", day(end)),
		Remedy: remedy.Stepf("ask the list's maintainer to move or remove until, then copy the new list here too"),
	}}
}

// mostAllowanceAlerts bounds the alerts of a node whose many vaults were all granted until one day.
const mostAllowanceAlerts = 8

// ofAllowances takes those of policy.Ending. One that has ended is information: the operator may have meant that.
func ofAllowances(ending []policy.Allowance, now time.Time) []Alert {
	var ahead, past []Alert
	for _, a := range ending {
		allow := remedy.Command{"node", "allow", a.Vault.String()}.WithIf(a.Quota > 0, "--quota", fmt.Sprintf("%dB", a.Quota))
		one := Alert{Category: "allowance", about: a.Vault.String(), Remedy: remedy.Stepf("to go on: %v", allow.With("--until", "1y", "--dir", "DIR"))}
		if now.Before(a.Until) {
			one.Severity, one.Text = Warning, fmt.Sprintf("the space for vault %s ends on %s: the node then takes none of its backups", a.Vault, day(a.Until))
			ahead = append(ahead, one)
		} else {
			one.Severity, one.Text = Info, fmt.Sprintf("the space for vault %s ended on %s: its data stays, but the node takes no more", a.Vault, day(a.Until))
			past = append(past, one)
		}
	}
	all := append(ahead, past...)
	if more := len(all) - mostAllowanceAlerts; more > 0 {
		all = append(all[:mostAllowanceAlerts], Alert{
			Severity: all[mostAllowanceAlerts].Severity, Category: "allowance", about: "more",
			Text: fmt.Sprintf("the space for %d more vaults ends soon or has ended", more), Remedy: remedy.Stepf("list them with %v", remedy.Command{"node", "allow", "--dir", "DIR"}),
		})
	}
	return all
}

// examineAllowances finds what the warnings say.
func examineAllowances(alerts []Alert) (found []Finding) {
	for _, a := range alerts {
		if a.Severity != Info {
			found = append(found, dubious(checkAllowance, a.Remedy, "%s", a.Text))
		}
	}
	return found
}
