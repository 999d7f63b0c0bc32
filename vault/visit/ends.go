package visit

import (
	"context"

	"holdfast/vault/holders"
	"holdfast/vault/requests"
)

// Ends lists the certificates that run out soon or have run out. Only a device is told of allowances and grants.
func (v *Visit) Ends() []holders.End {
	return holders.CertificateEnds(v.Charter(), v.finder.Host.Known(), v.council.Now())
}

// Departures lists the members that leave.
func (v *Visit) Departures(ctx context.Context) []holders.End {
	all := holders.FindDepartures(ctx, v.finder.Host, v.chain, v.council.Now())
	return requests.WithPending(all, v.Charter(), func() ([]requests.Case, error) { return v.Cases(ctx) })
}
