package bench

import (
	"context"
	"path/filepath"
	"slices"
)

// storeS3 measures a gateway that has its nodes inside it, beside MinIO with the same redundancy.
func (b *bench) storeS3(ctx context.Context, dir string) error {
	m := b.loneMachine(dir)
	s := newS3Round(&round{bench: b, client: m.client, dir: dir})
	s.gateway, s.minIOs, s.prefix = m.gateway(), []minIO{redundantMinIO()}, "store: "
	s.stored = m.store
	defer s.gateway.stop() // it still runs only after an error
	if err := s.smallAtMinIO(ctx); err != nil {
		return err
	}
	if err := s.smallInStore(ctx); err != nil {
		return err
	}
	f, err := writeRandom(filepath.Join(dir, "large.bin"), b.Size/2, b.Seed)
	if err != nil {
		return err
	}
	if err := s.largeAtMinIO(ctx, f); err != nil {
		return err
	}
	if err := s.gateway.start(ctx); err != nil {
		return err
	}
	return s.largeAtGateway(ctx, f)
}

// smallInStore is smallObjects without the reads that a cache serves.
func (s *s3Round) smallInStore(ctx context.Context) error {
	if err := s.gateway.start(ctx, noDiskCache); err != nil {
		return err
	}
	if err := s.gateway.makeBucket(ctx); err != nil {
		return err
	}
	written, put, err := s.putSmall(ctx, s.gateway.endpoint)
	if err != nil {
		return err
	}
	s.keep(opPutSmall, put.rate(), perSecond, put)
	if err := s.getEach(ctx, opGetCold, nil, written[0]); err != nil {
		return err
	}
	return s.smallOnNewMachine(ctx, written[0], slices.Concat(written[1:]...))
}
