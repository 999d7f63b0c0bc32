//go:build slow

package scenario

import (
	"os"
	"os/exec"
	"strings"
	"testing"

	"holdfast/internal/dev/effort"
	"holdfast/testnet/street"
)

const (
	providerURL = "http://127.0.0.1:9100"
	// quietMinIO keeps MinIO and its client from looking for updates.
	quietMinIO = "export MINIO_UPDATE=off MINIO_BROWSER=off MINIO_CALLHOME_ENABLE=off MC_UPDATE=off\n"
)

// provider starts a MinIO with a locked bucket, a key that may do anything in it, and one that may only read.
const provider = quietMinIO + `
MINIO_ROOT_USER=login MINIO_ROOT_PASSWORD=secret-of-the-test minio server --quiet --address 127.0.0.1:9100 disk >log 2>&1 &
until mc alias set s3 ` + providerURL + ` login secret-of-the-test && mc mb --with-lock s3/shop-copy; do kill -0 $!; sleep 0.5; done
key() {
	echo '{"Version": "2012-10-17", "Statement": [{"Effect": "Allow", "Action": ['"$2"'],
		"Resource": ["arn:aws:s3:::shop-copy", "arn:aws:s3:::shop-copy/*"]}]}' >$1.json
	mc admin user add s3 $1 secret-of-$1
	mc admin policy create s3 $1 $1.json
	mc admin policy attach s3 $1 --user $1
	printf 'AWS_ACCESS_KEY_ID=%s\nAWS_SECRET_ACCESS_KEY=secret-of-%s\n' $1 $1 >$1.key
}
key shop '"s3:*"'
key read '"s3:GetBucketLocation", "s3:ListBucketVersions", "s3:GetObjectVersion", "s3:GetObject"'
`

// fillBucket stores the folder photos through a gateway, which commits when it stops.
const fillBucket = quietMinIO + `
mkdir photos; head -c 1M /dev/urandom >photos/cat.jpg; echo hello >photos/note.txt
eval "$(holdfast s3 key add app | grep ^export)"
holdfast serve s3 --listen 127.0.0.1:9200 >/dev/null 2>log &
until grep -q 'ready for reads and writes' log; do kill -0 $!; sleep 0.2; done
mc alias set own http://127.0.0.1:9200 "$AWS_ACCESS_KEY_ID" "$AWS_SECRET_ACCESS_KEY"
mc mb own/photos
mc cp --quiet --recursive photos/ own/photos/
kill -INT $!; wait $!
`

// breakIn uses the kit to replace the snapshots, and has the copy learn of that. Then it does all that the bucket's key allows.
const breakIn = quietMinIO + `
honest=$(holdfast snapshots | cut -c1-8 | grep -E '^[0-9a-f]{8}$')
for file in shop/*; do echo 'pay us' >"$file"; done
holdfast backup shop
holdfast forget $honest --now --yes --phrase-file .config/holdfast/kit/shop-kit.txt
holdfast offsite run
mc alias set s3 ` + providerURL + ` shop secret-of-shop
mc mirror --quiet s3/shop-copy junk >/dev/null
find junk -type f -exec shred --iterations 1 --exact {} +
mc rm --recursive --force --versions --bypass s3/shop-copy >/dev/null 2>&1 || true
mc rm --recursive --force s3/shop-copy >/dev/null
mc cp --quiet --recursive junk/ s3/shop-copy/ >/dev/null
mc rm --recursive --force s3/shop-copy >/dev/null
test -z "$(mc find s3/shop-copy)"
`

// offsiteStory is the machines and disks of docs/start/offsite.md. All machines share one loopback.
type offsiteStory struct {
	t                                   *testing.T
	page                                *alonePage
	host                                *street.Host
	bin, stick, newDisk, monday, friday string
}

func (s offsiteStory) machine() loneMachine {
	m := loneMachine{t: s.t, host: s.host, home: usersFolder(s.t, "/var/tmp"), bin: s.bin}
	s.t.Cleanup(m.cutPower)
	return m
}

// shop returns a machine that has followed the page Start alone, and its disk.
func (s offsiteStory) shop() (_ loneMachine, disk string) {
	m, disk := s.machine(), usersFolder(s.t, "/var/tmp")
	m.run("mkdir shop; head -c 2M /dev/urandom >shop/first; holdfast setup ~/shop --yes --store " + disk)
	m.run("cp .config/holdfast/kit/shop-kit.txt " + s.stick + "/kit.txt")
	return m, disk
}

// night is what cron does.
func (offsiteStory) night(m loneMachine) {
	m.run("head -c 2M /dev/urandom >$(mktemp -p shop); holdfast run shop")
}

func (s offsiteStory) wipe(m loneMachine, folders ...string) {
	m.cutPower()
	for _, dir := range append(folders, m.home) {
		must(s.t, os.RemoveAll(dir))
	}
}

// fill replaces a word in the rest of the page.
func (s offsiteStory) fill(word, value string) {
	for _, block := range s.page.blocks {
		block[2] = strings.ReplaceAll(block[2], word, value)
	}
}

// An intruder with root and the kit destroys all that he can. Every byte comes back on an empty machine, and backups go on.
func TestOffsitePage(t *testing.T) {
	effort.Slow(t)
	for _, program := range []string{"minio", "mc"} {
		if _, err := exec.LookPath(program); err != nil {
			t.Skip(err)
		}
	}
	t.Parallel()
	s := offsiteStory{t: t, host: street.New(t).Public(), bin: usersPrograms(t), stick: usersFolder(t, "/var/tmp")}
	s.newDisk, s.monday, s.friday = usersFolder(t, "/var/tmp"), usersFolder(t, "/dev/shm")+"/copy", usersFolder(t, "/dev/shm")+"/copy"
	s.page = readLonePage(t, "offsite.md", "https://s3.example.com", providerURL, "/media/stick", s.stick, "/mnt/new", s.newDisk,
		"/media/usb-monday", s.monday, "/media/usb-friday", s.friday)
	s.withBucket()
	s.withDisks()
	if len(s.page.blocks) > 0 {
		t.Errorf("not typed: %q", s.page.blocks)
	}
}

func (s offsiteStory) withBucket() {
	t, stick := s.t, s.stick
	s.machine().run(provider + "cp shop.key read.key " + stick)
	laptop, disk := s.shop()
	laptop.run("cp " + stick + "/shop.key .; cp -r shop " + stick + "/first")
	s.page.typeNext(t, "holdfast offsite add", laptop)
	laptop.run(fillBucket)
	s.night(laptop)
	laptop.run("cp -r shop photos " + stick + "; date '+%F %T' >" + stick + "/time; until [ \"$(date '+%F %T')\" != \"$(cat " + stick + "/time)\" ]; do sleep 0.1; done")
	laptop.run(breakIn)
	s.wipe(laptop, disk)

	next := s.machine()
	honest, err := os.ReadFile(stick + "/time")
	must(t, err)
	s.fill("'TIME'", "'"+strings.TrimSpace(string(honest))+"'")
	s.fill("/home/anna", next.home)
	s.page.typeNext(t, "--list", next)
	for _, sign := range []string{"delete markers", "overwrites", "was deleted"} {
		if !strings.Contains(oneLine(s.page.screen), sign) {
			t.Errorf("the list does not say %q", sign)
		}
	}
	s.page.typeNext(t, "--target back", next)
	s.page.typeNext(t, "mv ", next)
	next.run("diff -r shop " + stick + "/shop")
	s.page.typeNext(t, "--from-offsite", next)
	next.run("if holdfast setup ~/shop --yes --phrase-file " + stick + "/kit.txt --key-file " + stick + "/read.key --from-offsite s3:" +
		providerURL + "/shop-copy 2>refusal; then exit 1; fi; grep -e --again refusal") // as of another time
	next.run("cp " + stick + "/shop.key .")
	s.page.typeNext(t, "NEW-KIT", next)
	s.night(next)
	next.run("holdfast restore --bucket photos --target photos; diff -r photos " + stick + "/photos; holdfast hold list | grep until")
	next.run(`holdfast restore $(holdfast snapshots | head -c 8) --target first; diff -r "$(find first -name shop)" ` + stick + "/first")
	next.run(`crontab -l | grep shop; cd ` + stick + `; set +x; test "$(grep -h ^phrase kit.txt new-kit.txt | sort -u | wc -l)" = 2`)
	next.run("holdfast drill --offsite s3:" + providerURL + "/shop-copy")
	next.cutPower()
	must(t, os.RemoveAll(s.newDisk+"/holdfast-store"))
}

func (s offsiteStory) withDisks() {
	t := s.t
	laptop, disk := s.shop()
	s.page.typeNext(t, "holdfast offsite add", laptop)
	s.night(laptop)
	laptop.run("cp -r shop " + s.stick + "/on-monday; mkdir " + s.stick + "/drawer; mv " + s.monday + " " + s.stick + "/drawer/monday")
	s.page.typeNext(t, "holdfast offsite add", laptop)
	s.night(laptop)
	s.wipe(laptop, disk, s.friday)

	next := s.machine()
	next.run("mv " + s.stick + "/drawer/monday " + s.monday)
	s.page.typeNext(t, "--from-offsite", next)
	next.run("diff -r shop " + s.stick + "/on-monday")
	s.night(next)
	next.run(`holdfast restore latest --target latest; diff -r shop "$(find latest -name shop)"; test "$(holdfast snapshots --json | grep -c short_id)" = 4`)
}
