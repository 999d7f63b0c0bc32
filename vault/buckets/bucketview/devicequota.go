package bucketview

import (
	"fmt"

	"holdfast/internal/concern"
	"holdfast/internal/prose"
	"holdfast/internal/remedy"
	"holdfast/ledger"
)

// GatewayUnlimited is the note about a gateway's device without a quota.
const GatewayUnlimited concern.Kind = "gateway_unlimited"

// DeviceSpace is what the nodes that have answered say of a gateway's device, in bytes of shards on all of them together.
type DeviceSpace struct {
	Grant     ledger.Grant
	Ref       string // names the device in a command
	Operators int    // of the vault
	Nodes     int    // that have answered

	Used int64
	Free int64 // for the vault
	Left int64 // of Free, within the quota
}

// Concerns returns a warning before the quota is reached, or a note if there is none.
//
// SPEC: The warning comes once three quarters are used, unless the nodes have no more space than the quota leaves.
func (s DeviceSpace) Concerns() []concern.Concern {
	c := concern.Concern{Key: s.Grant.Device.String()}
	renew := remedy.Command{"vault", "device", "renew", s.Ref, "--quota", s.proposal(), "--phrase-file", "KIT"}
	switch {
	case s.Grant.Quota == 0:
		c.Kind, c.Severity = GatewayUnlimited, concern.Note
		c.Subject = "the gateway " + s.Grant.Name + " has no quota, so an intruder there can fill the vault"
		return []concern.Concern{c.With(renew.Step())}
	case s.Left <= s.Used/3 && s.Left < s.Free:
		c.Kind, c.Severity = GatewayDeviceQuota, concern.Warning
		c.Subject = fmt.Sprintf("the gateway %s has used most of its quota of %s, and refuses uploads before that is reached",
			s.Grant.Name, prose.FormatSize(s.Grant.Quota*int64(s.Operators)))
		return []concern.Concern{c.With(remedy.Stepf("unless an intruder is filling it, raise the quota: %v", renew))}
	}
	return nil
}

// proposal returns a quota that leaves a fifth of the free space beyond the present one.
func (s DeviceSpace) proposal() string {
	if s.Nodes == 0 {
		return "SIZE"
	}
	left := s.Left
	if s.Grant.Quota == 0 {
		left = 0
	}
	nodes := float64(s.Nodes)
	total := (float64(s.Used) + float64(left) + 0.8*float64(s.Free-left)) / nodes * float64(s.Operators)
	if total >= 10<<30 {
		return fmt.Sprintf("%.0fGiB", total/(1<<30))
	}
	return fmt.Sprintf("%.0fMiB", max(1, total/(1<<20)))
}
