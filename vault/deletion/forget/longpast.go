package forget

import (
	"context"

	"holdfast/vault/deletion/longpast"
)

// spareUnheld leaves for a later run what the long past may still have to hold.
//
// SPEC: While that hold fails, expiry spares the state and all later ones.
func (pl *Planner) spareUnheld(ctx context.Context, c *Choice) (err error) {
	survey := longpast.NewSurvey(pl.catalog)
	lacks := map[longpast.Source]*longpast.Lack{}
	for _, snap := range c.Unasked() {
		of := longpast.SourceOf(snap.Link)
		if _, known := lacks[of]; !known {
			if lacks[of], err = survey.Due(ctx, of); err != nil {
				return err
			}
		}
		if lack := lacks[of]; lack != nil && snap.Link.Entry.Height >= lack.Before.Entry.Height {
			c.Later[snap.Link.CID] = Wait{Why: "this month's hold is missing"}
		}
	}
	return nil
}
