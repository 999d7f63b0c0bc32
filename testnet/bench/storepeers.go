package bench

import (
	"context"
	"os"
	"os/exec"
	"path/filepath"
)

// findPeer returns "" if a program is not installed.
func (b *bench) findPeer(name string) string {
	program, err := exec.LookPath(name)
	if err != nil {
		b.Progress(name + " is not installed: there are no rows of it")
		return ""
	}
	return program
}

// withRestic is the entrant of restic.
func (b *bench) withRestic(ctx context.Context, dir string, f func(contender) error) error {
	r := &restic{program: b.findPeer("restic"), dir: dir}
	if r.program == "" {
		return nil
	}
	if err := r.begin(ctx); err != nil {
		return err
	}
	return f(r.contender("restic", nodes{}))
}

func (c *restic) contender(name string, servers nodes) contender {
	return contender{
		name: name, nodes: servers,
		backup: func(ctx context.Context, path string) (cost, error) { return c.cost(ctx, "backup", path) },
		restore: func(ctx context.Context, _, target string) (cost, error) {
			return c.cost(ctx, "restore", "latest", "--target", target)
		},
	}
}

// kopiaEnv keeps all of kopia's files in dir, and lets it contact no other machine.
func kopiaEnv(dir string) []string {
	return []string{
		"HOME=" + dir, "KOPIA_PASSWORD=bench", "KOPIA_CHECK_FOR_UPDATES=false", "KOPIA_PERSIST_CREDENTIALS_ON_CONNECT=false",
		"KOPIA_CONFIG_PATH=" + filepath.Join(dir, "config"), "KOPIA_CACHE_DIRECTORY=" + filepath.Join(dir, "cache"),
		"KOPIA_LOG_DIR=" + filepath.Join(dir, "logs"),
	}
}

// withKopia is the entrant of kopia. It compresses with zstd, as the others do.
func (b *bench) withKopia(ctx context.Context, dir string, f func(contender) error) error {
	program := b.findPeer("kopia")
	if program == "" {
		return nil
	}
	env := kopiaEnv(dir)
	kopia := func(ctx context.Context, args ...string) (cost, error) { return peerCost(ctx, program, env, args...) }
	if _, err := kopia(ctx, "repository", "create", "filesystem", "--path", filepath.Join(dir, "repository")); err != nil {
		return err
	}
	if _, err := kopia(ctx, "policy", "set", "--global", "--compression", "zstd"); err != nil {
		return err
	}
	return f(contender{
		name:   "kopia",
		backup: func(ctx context.Context, path string) (cost, error) { return kopia(ctx, "snapshot", "create", path) },
		restore: func(ctx context.Context, path, target string) (cost, error) {
			target = filepath.Join(target, path)
			if err := os.MkdirAll(filepath.Dir(target), 0o700); err != nil {
				return cost{}, err
			}
			return kopia(ctx, "restore", path, target, "--snapshot-time", "latest")
		},
	})
}
