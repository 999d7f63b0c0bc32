package bench

import (
	"context"
	"errors"
	"fmt"
	"path/filepath"
)

// cluster gives the same backups, restores and S3 requests to holdfast's nodes, and to as many nodes of Garage that
// survive as many losses. restic is Garage's client for the backups, and also has a turn on one disk.
func (b *bench) cluster(ctx context.Context, dir string) error {
	return b.withNetwork(ctx, filepath.Join(dir, "all"), func(r *round) error {
		if err := r.clusterOfHoldfast(ctx); err != nil {
			return err
		}
		err := b.withRestic(ctx, filepath.Join(r.dir, "restic"), func(c contender) error { return r.backupsInCluster(ctx, c) })
		if err != nil {
			return err
		}
		// Garage answers before it has flushed, unless it is told otherwise.
		if err := r.clusterOfGarage(ctx, "garage", false); err != nil {
			return err
		}
		return r.clusterOfGarage(ctx, "garage with flushes", true)
	})
}

func (b *bench) clusterSuffix() string { return fmt.Sprintf(", %d nodes", b.Nodes) }

func (r *round) backupsInCluster(ctx context.Context, c contender) error {
	c.suffix = r.clusterSuffix()
	return r.contend(ctx, c, filepath.Join(r.dir, "restored-"+c.name))
}

func (r *round) requestsInCluster(ctx context.Context, server s3Server) error {
	f := &featureRound{bench: r.bench, ctx: ctx, dir: r.dir, suffix: r.clusterSuffix()}
	servers := &s3Servers{featureRound: f, all: []s3Server{server}, fewer: 10} // each request crosses the network
	servers.requestRows()
	return f.err
}

func (r *round) clusterOfHoldfast(ctx context.Context) error {
	if err := r.backupsInCluster(ctx, r.client.contender(r.nodes)); err != nil {
		return err
	}
	g := gateway{client: r.client, endpoint: endpoint{nodes: r.nodes}}
	defer g.stop() // it still runs only after an error
	if err := g.start(ctx); err != nil {
		return err
	}
	if err := r.requestsInCluster(ctx, s3Server{Holdfast, &g.endpoint}); err != nil {
		return err
	}
	return g.stop()
}

func (r *round) clusterOfGarage(ctx context.Context, name string, flushes bool) (err error) {
	g := &garage{program: r.findPeer("garage"), copies: r.code.N - r.code.K + 1, flushes: flushes}
	client := &restic{program: r.findPeer("restic"), dir: filepath.Join(r.dir, name)}
	if g.program == "" || client.program == "" {
		return nil
	}
	defer func() {
		g.stop()
		err = errors.Join(err, emptyFiles(client.dir))
	}()
	if err := g.start(ctx, client.dir, r.Nodes, r.network); err != nil {
		return fmt.Errorf("start %s: %w", name, err)
	}
	client.server = "s3:http://" + g.addr + "/backups-"
	client.env = []string{"AWS_ACCESS_KEY_ID=" + g.id, "AWS_SECRET_ACCESS_KEY=" + g.secret, "AWS_DEFAULT_REGION=us-east-1", "AWS_EC2_METADATA_DISABLED=true"}
	if err := client.begin(ctx); err != nil {
		return err
	}
	if err := r.backupsInCluster(ctx, client.contender(name, g.nodes)); err != nil {
		return err
	}
	return r.requestsInCluster(ctx, s3Server{name, &g.endpoint})
}
