package bench

import (
	"context"
	"crypto/rand"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
)

// minIO is one way to run MinIO. All its drives are folders on the benchmark's disk.
type minIO struct {
	name   string
	drives int
}

// redundantMinIO stores the same redundancy as four nodes.
func redundantMinIO() minIO { return minIO{"MinIO on 4 drives", fewNodes} }

// atMinIO measures each MinIO with an empty bucket, and gives the row memory its peak. The other rows are those that
// measure compares.
func (s *s3Round) atMinIO(ctx context.Context, measure func(*minIOServer) error, memory string, others ...string) error {
	if _, err := exec.LookPath("minio"); err != nil {
		for _, op := range append(others, memory) {
			s.missing[op] = "no comparison: minio is not installed"
		}
		return nil
	}
	for _, m := range s.minIOs {
		s.Progress("measure " + m.name)
		server := &minIOServer{minIO: m, dir: filepath.Join(s.dir, m.name, memory), endpoint: endpoint{id: "bench", secret: rand.Text()}}
		err := server.start(ctx)
		if err == nil {
			err = server.makeBucket(ctx)
		}
		if err == nil {
			err = measure(server)
		}
		server.stop()
		if err != nil {
			return fmt.Errorf("%s: %w", m.name, err)
		}
		s.compare(m.name, float64(server.peak)/1e6, memory)
	}
	return nil
}

// minIOServer serves on a free port of 127.0.0.1, and contacts no other machine. It can be started again.
type minIOServer struct {
	minIO
	endpoint
	dir  string
	end  func() // nil unless it runs
	peak int64  // of its processes that have ended
}

func (m *minIOServer) start(ctx context.Context) error {
	cmd := exec.Command("minio", "server", "--address", "127.0.0.1:0")
	for i := range m.drives {
		drive := filepath.Join(m.dir, strconv.Itoa(i))
		if err := os.MkdirAll(drive, 0o700); err != nil {
			return err
		}
		cmd.Args = append(cmd.Args, drive)
	}
	cmd.Env = []string{
		"HOME=" + m.dir, "MINIO_ROOT_USER=" + m.id, "MINIO_ROOT_PASSWORD=" + m.secret,
		"MINIO_UPDATE=off", "MINIO_BROWSER=off", "MINIO_CALLHOME_ENABLE=off",
	}
	if m.drives > 1 {
		cmd.Env = append(cmd.Env, "MINIO_CI_CD=on") // its setting for tests, whose drives are on the system's disk
	}
	addr, stop, err := startServer(ctx, cmd, loopbackAddress)
	if err != nil {
		return fmt.Errorf("start minio: %w", err)
	}
	m.addr, m.pid, m.end = addr, cmd.Process.Pid, stop
	return nil
}

func (m *minIOServer) stop() {
	if m.end == nil {
		return
	}
	peak, _ := processPeak(m.pid) // it is 0 where it is not known
	m.end()
	m.peak, m.end = max(m.peak, peak), nil
}

// restartCold leaves none of the objects in MinIO's memory or in the page cache.
func (m *minIOServer) restartCold(ctx context.Context) error {
	m.stop()
	if err := m.start(ctx); err != nil {
		return err
	}
	evict(m.dir)
	return nil
}
