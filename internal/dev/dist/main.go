package main

import (
	"crypto/sha256"
	"errors"
	"flag"
	"fmt"
	"log"
	"os"
	"path/filepath"
	"runtime"
	"slices"
	"strings"
	"time"

	"holdfast/internal/version"
)

const host = runtime.GOOS + "/" + runtime.GOARCH

// release is what all of a release's files share.
type release struct {
	out, scratch, maintainer string

	version string
	date    time.Time
	shared  []file // manual pages, completions and documents
	sums    []byte
}

func main() {
	log.SetFlags(0)
	r := release{version: version.Number}
	flag.StringVar(&r.out, "out", "dist", "folder for the release; must be empty or missing")
	flag.StringVar(&r.maintainer, "maintainer", "holdfast maintainers <maintainers@holdfast.invalid>", "for the Debian package")
	flag.Parse()
	targets := flag.Args()
	if len(targets) == 0 {
		targets = []string{"linux/amd64", "linux/arm64", "darwin/arm64", "windows/amd64"}
	}
	if err := r.make(slices.Compact(slices.Sorted(slices.Values(targets)))); err != nil {
		log.Fatal(err)
	}
}

// make writes the checksums last, so a release that has them is whole.
func (r *release) make(targets []string) (err error) {
	if old, _ := os.ReadDir(r.out); len(old) > 0 {
		return fmt.Errorf("%s is not empty; remove it, or name another folder with -out", r.out)
	}
	if err := checkToolchain(); err != nil {
		return err
	}
	if r.scratch, err = os.MkdirTemp("", "holdfast-dist"); err != nil {
		return err
	}
	defer os.RemoveAll(r.scratch)
	programs := map[string]string{}
	for _, target := range append([]string{host}, targets...) { // before any output can make the clone dirty
		if programs[target] == "" {
			if programs[target], err = r.compile(target); err != nil {
				return err
			}
		}
	}
	if err := errors.Join(r.describe(programs[host]), os.MkdirAll(r.out, 0o755)); err != nil {
		return err
	}
	for _, target := range targets {
		if err := r.pack(target, programs[target]); err != nil {
			return fmt.Errorf("pack %s: %w", target, err)
		}
	}
	return os.WriteFile(filepath.Join(r.out, "SHA256SUMS"), r.sums, 0o644)
}

func (r *release) pack(target, program string) error {
	binary, err := os.ReadFile(program)
	if err != nil {
		return err
	}
	notices, err := r.copyright(target)
	if err != nil {
		return err
	}
	return r.packFiles(target, append([]file{{filepath.Base(program), 0o755, binary}, {"copyright", 0o644, notices}}, r.shared...))
}

func (r *release) packFiles(target string, files []file) error {
	system, arch, _ := strings.Cut(target, "/")
	name := fmt.Sprintf("holdfast_%s_%s_%s", r.version, system, arch)
	if system == "windows" {
		return r.write(name+".zip", r.zip, below(name, files))
	}
	if err := r.write(name+".tar.gz", r.tarball, below(name, files)); err != nil || system != "linux" {
		return err
	}
	image := func(files []file) ([]byte, error) { return r.image(arch, files) }
	if err := r.write(name+".oci.tar", image, files); err != nil {
		return err
	}
	arch = debianArch(arch)
	deb := func(files []file) ([]byte, error) { return r.deb(arch, files) }
	return r.write(fmt.Sprintf("holdfast_%s_%s.deb", r.version, arch), deb, files)
}

func (r *release) write(name string, encode func([]file) ([]byte, error), files []file) error {
	data, err := encode(files)
	if err != nil {
		return err
	}
	r.sums = fmt.Appendf(r.sums, "%x  %s\n", sha256.Sum256(data), name)
	log.Printf("%s  %d bytes", name, len(data))
	return os.WriteFile(filepath.Join(r.out, name), data, 0o644)
}
