package bench

import (
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"time"

	"holdfast/internal/bg"
	"holdfast/internal/system/sockets"
)

// timed returns a job for work that the benchmark itself does, and that these processes serve.
func timed(name string, servers nodes, work func() error) job {
	return job{name: name, nodes: servers, run: func() (cost, error) {
		begun := time.Now()
		err := work()
		return cost{seconds: time.Since(begun).Seconds()}, err
	}}
}

// with returns the processes and one more.
func (n nodes) with(pid int) nodes { return nodes{slices.Concat(n.pids, []int{pid})} }

// mounted is a program's view of the newest backup of one folder.
type mounted struct {
	name    string
	dir     string
	servers nodes
}

type mounts []mounted

// each returns the same work for every view.
func (m mounts) each(work func(dir string) error) []job {
	var jobs []job
	for _, view := range m {
		jobs = append(jobs, timed(view.name, view.servers, func() error { return work(view.dir) }))
	}
	return jobs
}

// whileMounted does rows while each program has mounted its newest backup of dir. It leaves out those that cannot mount here.
func (f *featureRound) whileMounted(dir string, rows func(mounts)) {
	ctx, unmount := context.WithCancel(f.ctx)
	var all mounts
	var ended []<-chan struct{}
	mount := func(t *tool, inside string, args ...string) {
		if t.program == "" || f.err != nil {
			return
		}
		point := f.path("mount-" + t.name)
		f.do(func() error { return os.MkdirAll(point, 0o700) })
		var covered fs.FileInfo
		f.do(func() (err error) {
			covered, err = os.Stat(point)
			return err
		})
		cmd := t.command(ctx, slices.Concat(args, []string{point})...)
		f.do(cmd.Start)
		if f.err != nil {
			return
		}
		end := endOf(cmd)
		ended = append(ended, end)
		view := mounted{name: t.name, dir: filepath.Join(point, inside), servers: t.nodes.with(cmd.Process.Pid)}
		if !awaitMount(ctx, point, covered, end) {
			f.Progress(t.name + " cannot mount here: there are no rows of it")
			return
		}
		all = append(all, view)
	}
	mount(f.own, filepath.Join("latest", dir), "mount")
	if len(all) > 0 {
		mount(f.restic, filepath.Join("snapshots", "latest", dir), "mount")
		mount(f.kopia, "", "mount", f.kopiaRoots(dir).newest)
		rows(all)
	}
	unmount()
	for _, end := range ended {
		<-end
	}
}

// endOf returns a channel that is closed when a started command has ended.
func endOf(cmd *exec.Cmd) <-chan struct{} {
	end := make(chan struct{})
	go func() {
		defer close(end)
		_ = cmd.Wait() // it is interrupted, or could not mount
	}()
	return end
}

// awaitMount reports whether a mount has covered a folder before its server has ended. It lists nothing, since some
// programs would then read the whole listing before the clock starts.
func awaitMount(ctx context.Context, point string, covered fs.FileInfo, end <-chan struct{}) bool {
	ctx, cancel := context.WithTimeout(ctx, time.Minute)
	defer cancel()
	for {
		now, err := os.Stat(point)
		if err == nil && !os.SameFile(now, covered) {
			return true
		}
		select {
		case <-end:
			return false
		default:
		}
		if !bg.Sleep(ctx, 20*time.Millisecond) {
			return false
		}
	}
}

// statAll reads the metadata of everything below dir, as find -ls does.
func statAll(dir string) error {
	return filepath.WalkDir(dir+string(filepath.Separator), func(_ string, entry fs.DirEntry, err error) error {
		if err != nil {
			return err
		}
		_, err = entry.Info()
		return err
	})
}

// readAll reads every file below dir, one after another.
func readAll(dir string) error {
	buffer := make([]byte, 128<<10) // as much as cat asks for
	return filepath.WalkDir(dir+string(filepath.Separator), func(path string, entry fs.DirEntry, err error) error {
		if err != nil || entry.IsDir() {
			return err
		}
		file, err := os.Open(path)
		if err != nil {
			return err
		}
		_, err = io.CopyBuffer(struct{ io.Writer }{io.Discard}, struct{ io.Reader }{file}, buffer)
		return errors.Join(err, file.Close())
	})
}

// site is a web server of holdfast.
type site struct {
	round   *featureRound
	url     string
	client  *http.Client
	servers nodes
}

// whileServing does rows while a command of holdfast serves at the address that it prints.
func (f *featureRound) whileServing(rows func(site), args ...string) {
	f.do(func() error {
		cmd := f.own.command(f.ctx, args...)
		url, stop, err := startServer(f.ctx, cmd, regexp.MustCompile(`(http://127\.0\.0\.1:\S+/)`))
		if err != nil {
			return fmt.Errorf("start %s: %w", args[0], err)
		}
		defer stop()
		client := &http.Client{Transport: &http.Transport{DialContext: sockets.Dial}}
		defer client.CloseIdleConnections()
		rows(site{round: f, url: url, client: client, servers: f.own.nodes.with(cmd.Process.Pid)})
		return f.err
	})
}

// asks returns the job of sending one request for each path.
func (s site) asks(method string, paths ...string) job {
	return timed(Holdfast, s.servers, func() error {
		for _, path := range paths {
			if err := s.ask(method, path); err != nil {
				return fmt.Errorf("%s %s: %w", method, path, err)
			}
		}
		return nil
	})
}

func (s site) asksForSnapshots() job { return s.asks(http.MethodGet, "vault/"+vaultName+"/snapshots") }

func (s site) ask(method, path string) error {
	request, err := http.NewRequestWithContext(s.round.ctx, method, s.url+path, nil)
	if err != nil {
		return err
	}
	request.Header.Set("Depth", "1")
	response, err := s.client.Do(request)
	if err != nil {
		return err
	}
	defer response.Body.Close()
	if response.StatusCode >= http.StatusMultipleChoices {
		return errors.New(response.Status)
	}
	_, err = io.Copy(io.Discard, response.Body)
	return err
}

// pageRows times the page. Its search stands beside a peer's.
func (f *featureRound) pageRows(name string, peerFinds job) {
	f.whileServing(func(s site) {
		vault := "vault/" + vaultName + "/"
		f.row("page: overview", s.asks(http.MethodGet, vault))
		f.row("page: snapshots", s.asksForSnapshots())
		f.row("page: search", s.asks(http.MethodGet, vault+"files?q="+name), peerFinds)
	}, "ui", "--no-open")
}

func (f *featureRound) webDAVRows(n notes) {
	var files, folders []string
	for i := range min(n.count, filesPerFolder*foldersPerLevel) {
		files = append(files, "latest"+filepath.ToSlash(n.path(i)))
		if i%filesPerFolder == 0 {
			folders = append(folders, "latest"+filepath.ToSlash(filepath.Dir(n.path(i)))+"/")
		}
	}
	f.whileServing(func(s site) {
		f.row("WebDAV: list folders", s.asks("PROPFIND", folders...))
		f.row("WebDAV: read small files", s.asks(http.MethodGet, files...))
	}, "browse")
}
