package bench

import (
	"errors"
	"io"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"strings"
)

// largeSize is the size of the features' large file.
func (f *featureRound) largeSize() int64 { return f.Size / 4 }

// writeNoise makes a folder with one incompressible file, and returns the file's path.
func (f *featureRound) writeNoise(folder string, size int64) string {
	path := filepath.Join(f.path(folder), "noise")
	f.do(func() error { return os.Mkdir(filepath.Dir(path), 0o755) })
	f.do(func() error {
		_, err := writeRandom(path, size, source(f.Seed, folder).Uint64())
		return err
	})
	return path
}

// reads returns the job of a command that gets a file through a pipe.
func (t *tool) reads(path string, args ...string) job {
	return t.job(func() (cost, error) {
		file, err := os.Open(path)
		if err != nil {
			return cost{}, err
		}
		defer file.Close()
		cmd := t.command(t.round.ctx, args...)
		cmd.Stdin = struct{ io.Reader }{file}
		return commandCost(t.round.ctx, cmd)
	})
}

// largeRows times streams, sparse images and large files.
func (f *featureRound) largeRows() {
	f.withStores(func() {
		stream := f.writeNoise("stream", f.largeSize())
		f.row("backup of a stream", f.own.reads(stream, "backup", "--stdin-name", "stream"), f.restic.reads(stream, "backup", "--stdin"),
			f.kopia.reads(stream, "snapshot", "create", f.path("piped"), "--stdin-file", "stream"))
		f.sparseRows()
		file := f.writeNoise("film", f.largeSize())
		dir := filepath.Dir(file)
		f.row("first backup of a large file", f.backups(dir)...)
		root := f.kopiaRoots(dir).newest
		f.row("dump of a large file", f.own.runs("dump", "latest:"+file), f.restic.runs("dump", "latest", file), f.kopia.runs("show", root+"/noise"))
		f.whileMounted(dir, func(m mounts) {
			f.row("mount: 300 random reads", m.each(f.readScattered)...)
			f.row("mount: read a large file", m.each(readAll)...)
		})
		f.row("check --read-data of large files", f.fullChecks()...)
		f.offsiteRows("large files", dir, "")
	})
}

// sparseRows uses an image that is nearly all holes.
func (f *featureRound) sparseRows() {
	image := f.writeNoise("image", f.largeSize()/32)
	f.do(func() error { return os.Truncate(image, 8*f.largeSize()) })
	dir := filepath.Dir(image)
	f.row("backup of a sparse image", f.backups(dir)...)
	sparse := func(t *tool) job { return t.runs("restore", "latest", "--target", "sparse-"+t.name, "--sparse") }
	f.row("its restore", sparse(f.own), sparse(f.restic), f.kopia.runs("restore", f.kopiaRoots(dir).newest, "sparse-kopia", "--write-sparse-files"))
}

func (f *featureRound) readScattered(dir string) error {
	file, err := os.Open(filepath.Join(dir, "noise"))
	if err != nil {
		return err
	}
	random, block := rand.New(source(f.Seed, "scattered")), make([]byte, 4<<10)
	for i := 0; i < 300 && err == nil; i++ {
		_, err = file.ReadAt(block, random.Int64N(f.largeSize()-int64(len(block))))
	}
	return errors.Join(err, file.Close())
}

// carRows times CAR files beside Kubo, which also makes them. Kubo runs offline.
func (f *featureRound) carRows() {
	if f.kubo.program == "" {
		return
	}
	f.withStores(func() {
		maker := *f.kubo
		maker.env = slices.Concat(f.kubo.env, []string{"IPFS_PATH=" + f.path("kubo-maker")})
		create := []string{"init", "--empty-repo", "--profile", "test,autoconf-off"}
		f.prepare(maker.runs(create...), f.kubo.runs(create...))
		site := f.writeNotes("site", f.objects())
		f.carRowsOf(&maker, "small files", site.dir, noteName(0))
		film := f.writeNoise("film", f.largeSize()/2)
		f.carRowsOf(&maker, "a large file", filepath.Dir(film), filepath.Base(film))
	})
}

func (f *featureRound) carRowsOf(maker *tool, what, dir, inside string) {
	added := maker.output("--offline", "add", "--recursive", "--quieter", "--cid-version", "1", dir)
	root, car := strings.TrimSpace(string(added)), dir+".car"
	f.write(car, maker.output("--offline", "dag", "export", root))
	f.row("import car with "+what, f.own.runs("import", "car", car), f.kubo.runs("--offline", "dag", "import", car))
	f.row("export car with "+what, f.own.runs("export", "car", root), f.kubo.runs("--offline", "dag", "export", root))
	f.row("get from a CAR with "+what, f.own.runs("get", root+"/"+inside), f.kubo.runs("--offline", "cat", root+"/"+inside))
}
