package offsite

import (
	"context"
	"fmt"

	"holdfast/internal/vault/offsite/remote"
)

// surveyUnlessWithheld is survey, except where the provider lets nothing be read, as under a cap on downloads. A listing
// then takes the place of the reads, and the run goes on. Withheld is the failure that it reports at its end.
//
// SPEC: A cap on downloads, or an archive class, stops neither uploads nor renewals.
func (m *mirror) surveyUnlessWithheld(ctx context.Context, p *plan, depth Depth) (withheld, err error) {
	if err = m.survey(ctx, p, depth); !remote.IsWithheld(err) {
		return nil, err
	}
	withheld = fmt.Errorf("new data was sent, but the copy cannot be read: %w", err)
	if err = m.list(ctx, p); remote.IsWithheld(err) {
		err = nil
	}
	return withheld, err
}
