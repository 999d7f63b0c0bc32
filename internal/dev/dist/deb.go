package main

import (
	"cmp"
	"crypto/md5"
	"embed"
	"fmt"
	"strings"

	"holdfast/node/nodehost"
)

// scripts are what dpkg runs around an installation or a removal.
//
//go:embed debian
var scripts embed.FS

const control = `Package: holdfast
Version: %s
Architecture: %s
Maintainer: %s
Installed-Size: %d
Depends: passwd
Recommends: ca-certificates, cron | cron-daemon | systemd-sysv
Suggests: bash-completion, fuse3
Section: utils
Priority: optional
Description: encrypted backups on the disks of independent operators
 holdfast encrypts and erasure-codes backups and spreads them over many nodes,
 so that no single server or administrator can read or destroy them.
 One program is both the client and the node.
`

func debianArch(arch string) string {
	return cmp.Or(map[string]string{"386": "i386", "arm": "armhf", "ppc64le": "ppc64el"}[arch], arch)
}

// installed moves an archive's files to their places in Debian, and adds the node's unit.
func (r *release) installed(files []file) (out []file) {
	places := map[string]string{
		"holdfast":                  nodehost.PackageProgram[1:],
		"completions/holdfast.bash": "usr/share/bash-completion/completions/holdfast",
		"completions/_holdfast":     "usr/share/zsh/vendor-completions/_holdfast",
		"completions/holdfast.fish": "usr/share/fish/vendor_completions.d/holdfast.fish",
	}
	for _, f := range files {
		if strings.HasPrefix(f.name, "man/") {
			f.name, f.data = "usr/share/"+f.name+".gz", compress(f.data)
		} else {
			f.name = cmp.Or(places[f.name], "usr/share/doc/holdfast/"+f.name)
		}
		out = append(out, f)
	}
	return below(".", append(out, file{nodehost.PackageUnit[1:], 0o644, []byte(nodehost.UnitText())}))
}

// deb writes the ar archive that deb(5) describes.
func (r *release) deb(arch string, files []file) ([]byte, error) {
	files = r.installed(files)
	var sums []byte
	kib := 0
	for _, f := range files {
		sums = fmt.Appendf(sums, "%x  %s\n", md5.Sum(f.data), strings.TrimPrefix(f.name, "./"))
		kib += (len(f.data) + 1023) / 1024
	}
	version := strings.ReplaceAll(r.version, "-", "~") // a pre-release sorts before its release
	meta := []file{{"./control", 0o644, fmt.Appendf(nil, control, version, arch, r.maintainer, kib)}, {"./md5sums", 0o644, sums}}
	for _, name := range []string{"postinst", "postrm", "prerm"} {
		script, err := scripts.ReadFile("debian/" + name)
		if err != nil {
			return nil, err
		}
		meta = append(meta, file{"./" + name, 0o755, script})
	}
	about, err := r.tarball(meta)
	if err != nil {
		return nil, err
	}
	data, err := r.tarball(files)
	if err != nil {
		return nil, err
	}
	out := []byte("!<arch>\n")
	for _, f := range []file{{"debian-binary", 0o644, []byte("2.0\n")}, {"control.tar.gz", 0o644, about}, {"data.tar.gz", 0o644, data}} {
		out = fmt.Appendf(out, "%-16s%-12d%-6d%-6d%-8o%-10d`\n", f.name, r.date.Unix(), 0, 0, uint32(f.mode), len(f.data))
		if out = append(out, f.data...); len(out)%2 == 1 {
			out = append(out, '\n')
		}
	}
	return out, nil
}
