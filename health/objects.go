package health

import (
	"context"
	"fmt"

	"holdfast/internal/concern"
	"holdfast/internal/prose"
	"holdfast/internal/remedy"
	"holdfast/vault"
)

// ObjectsExposed says that objects that share a source have no hold yet.
const ObjectsExposed concern.Kind = "objects_exposed"

func exposedObjects(ctx context.Context, s *vault.Session) ([]concern.Concern, error) {
	exposed, err := s.Catalog.ExposedObjects(ctx, s.Replica.DeviceLanes())
	if len(exposed) == 0 {
		return nil, err
	}
	c := concern.Concern{
		Kind: ObjectsExposed, Severity: concern.Note,
		Subject: fmt.Sprintf("automatic expiry can delete %s with objects that were stored without a hold", prose.Plural(len(exposed), "snapshot")),
	}.With(remedy.Stepf("run %v on a device with full rights", remedy.Command{"hold", "objects"}))
	if !s.Replica.Charter().Upgraded() {
		c = c.With(remedy.Stepf("run %v, and then %v", remedy.Command{"vault", "change", "--upgrade", "--phrase-file", "KIT"}, remedy.Command{"hold", "objects"}))
	}
	return []concern.Concern{c}, nil
}
