//go:build slow

package scenario

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"holdfast/internal/dev/effort"
	"holdfast/testnet/street"
)

// localSSH runs a command in the home to which a link beside the script leads.
const localSSH = `#!/bin/sh
HOME=$(readlink "$0.$1") && cd && shift && PATH=$HOME:${PATH#*:} exec sh -c "$*"
`

// serverRoom is the machines of docs/start/servers.md. They share one host, so each node takes the next free port.
type serverRoom struct {
	t    *testing.T
	host *street.Host
	bin  string
}

func (r serverRoom) add(name string) loneMachine {
	m := loneMachine{t: r.t, host: r.host, home: usersFolder(r.t, "/var/tmp"), bin: r.bin}
	r.t.Cleanup(m.cutPower)
	must(r.t, os.Symlink(m.home, filepath.Join(r.bin, "ssh."+name)))
	return m
}

// refuseSixthOperator checks that both ways to admit one name the way that the page takes.
func (r serverRoom) refuseSixthOperator(s1 loneMachine) {
	defer r.add("s7").cutPower()
	defer r.add("s8").cutPower()
	s1.run(`for s in s7 s8; do holdfast network invite $s | ssh $s holdfast network join - --zone east --offer 500MB; done
		holdfast vault change --admit s7 --phrase-file kit.txt --yes
		for way in --follow-network --admit=s8; do
			if holdfast vault change $way --phrase-file kit.txt --yes 2>refusal; then exit 1; fi
			cat refusal; grep -q 'holdfast network join .* --operator FILE' refusal
		done`)
}

// Objects are written between the page's steps. In the end one site alone has them all.
func TestServersPage(t *testing.T) {
	effort.Slow(t)
	for _, program := range []string{"minio", "mc"} {
		if _, err := exec.LookPath(program); err != nil {
			t.Skip(err)
		}
	}
	t.Parallel()
	r := serverRoom{t, street.New(t).Public(), usersPrograms(t)}
	must(t, os.WriteFile(filepath.Join(r.bin, "ssh"), []byte(localSSH), 0o755))
	s1, s2, s3 := r.add("s1"), r.add("s2"), r.add("s3")
	r.add("s4")
	r.add("s5")
	s6 := r.add("s6")
	page := readLonePage(t, "servers.md", "500GB", "500MB", "https://s3.example.com/acme-copy", providerURL+"/shop-copy", "|| break", "|| exit")
	upload := func() {
		s1.run(quietMinIO + `file=$(mktemp -p photos); head -c 1M /dev/urandom >$file; mc cp --quiet $file own/photos/`)
	}

	page.typeNext(t, "network create", s1)
	page.typeNext(t, "vault create", s1)
	key := strings.Join(regexp.MustCompile(`(?m)^export AWS_.*\n`).FindAllString(page.screen, -1), "")
	s1.run(quietMinIO + key + `mc alias set own $AWS_ENDPOINT_URL $AWS_ACCESS_KEY_ID $AWS_SECRET_ACCESS_KEY; mc mb own/photos; mkdir photos`)
	upload()
	page.typeNext(t, "save-keys", s1)
	page.typeNext(t, "--operator s4.key", s1)
	page.typeNext(t, "node move", s1)
	s2.cutPower()
	s2.run("rm -r .config .local")
	upload()
	s1.run("holdfast repair")

	s3.cutPower()
	s3.run("rm -r .config .local crontab")
	upload()
	page.typeNext(t, "--saved-keys", s1)
	page.typeNext(t, "whatif", s1)
	upload()
	page.typeNext(t, "s3 service install", s1)
	page.typeNext(t, "node restart", s1)

	r.add("provider").run(provider + "cp shop.key " + s1.home + "/copy.key")
	page.typeNext(t, "offsite add", s1)
	if len(page.blocks) > 0 {
		t.Errorf("not typed: %q", page.blocks)
	}

	r.refuseSixthOperator(s1)

	s1.cutPower()
	s6.cutPower()
	// Half of the members cannot prove that no newer write exists, which is exit code 3.
	r.add("laptop").run(fmt.Sprintf(`holdfast recover --phrase-file %s/kit.txt
		holdfast restore --bucket photos --target photos || test $? = 3
		diff -r photos %[1]s/photos`, s1.home))
}
