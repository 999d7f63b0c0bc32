//go:build slow

package hosted

import (
	"os"
	"os/exec"
	"testing"

	"holdfast/testnet/hosts"
	"holdfast/testnet/street"
)

const providerURL = "http://127.0.0.1:9100"

// startProvider runs a MinIO with a locked bucket on the host's loopback. It is outside of the host, so it outlasts a reboot.
func startProvider(t *testing.T, line *street.Host) (keyFile string) {
	dir := t.TempDir()
	env := append(os.Environ(), "HOME="+dir, "MINIO_ROOT_USER=login", "MINIO_ROOT_PASSWORD=secret-of-the-test",
		"MINIO_UPDATE=off", "MINIO_BROWSER=off", "MINIO_CALLHOME_ENABLE=off", "MC_UPDATE=off")
	server := exec.CommandContext(t.Context(), "minio", "server", "--quiet", "--address", "127.0.0.1:9100", dir+"/disk")
	server.Env = env
	if err := line.Start(server); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = server.Wait() }) // it is killed
	client := exec.CommandContext(t.Context(), "timeout", "300", "sh", "-c",
		"until mc alias set s3 "+providerURL+" login secret-of-the-test && mc mb --with-lock s3/shop-copy; do sleep 0.5; done")
	client.Env = env
	if out, err := line.Run(client); err != nil {
		t.Fatalf("%v\n%s", err, out)
	}
	return "AWS_ACCESS_KEY_ID=login\nAWS_SECRET_ACCESS_KEY=secret-of-the-test\n"
}

// typeFrom has anna type the first block of a start page that has some words.
func typeFrom(t *testing.T, h *hosts.Host, name, words string) {
	t.Helper()
	readPage(t, name, "https://s3.example.com", providerURL).typeAt(h, "anna", words)
}

// backsUpAlone changes the shop while anna is logged out, and then wants all of it from the off-site copy.
func backsUpAlone(h *hosts.Host) {
	awaitLogout(h, "anna")
	h.Run(root, `head -c 1M /dev/urandom >"$(runuser -u anna -- mktemp -p ~anna/shop)"`)
	awaitRun(h, "Finished")
	h.Run(root, `cd "$(mktemp -d)"
		HOME=$PWD /root/unpacked/usr/bin/holdfast recover --phrase-file /media/stick/kit.txt --key-file ~anna/shop.key \
			--offsite s3:`+providerURL+`/shop-copy --target back
		diff -r ~anna/shop "$(find back -path '*/anna/shop')"`)
}

// An ordinary user types the start pages and logs out. The backups and their copy go on after a reboot, after the
// package has replaced the program of go install, and after an upgrade of the package.
func TestStartPageOutlastsRebootAndPackage(t *testing.T) {
	line := street.New(t).Behind(street.KeepsPorts)
	key := startProvider(t, line)
	h := newHost(t, "shop", line, "/mnt/a", "/mnt/b", "/media/stick")
	h.AddUser("anna", "/mnt/a", "/mnt/b", "/media/stick")
	h.Run(root, "dpkg-deb --extract "+packageFile+" /root/unpacked; install -D -o anna /root/unpacked/usr/bin/holdfast ~anna/go/bin/holdfast; chown -R anna: ~anna")
	h.Run("anna", `echo 'PATH=~/go/bin:$PATH' >>.profile; mkdir shop; head -c 2M /dev/urandom >shop/first; umask 077; printf '`+key+`' >shop.key`)

	typeFrom(t, h, "alone.md", "holdfast setup")
	typeFrom(t, h, "alone.md", "cp ")
	typeFrom(t, h, "alone.md", "holdfast restore")
	h.Run("anna", `diff -r shop "$(find back -name shop)"`)
	typeFrom(t, h, "offsite.md", "holdfast offsite add")
	h.Run("anna", "holdfast setup ~/shop --yes --schedule '* * * * *'")

	h.Reboot()
	h.Await("pgrep -u anna -fx '/home/anna/go/bin/holdfast store run'")
	backsUpAlone(h)
	lacks(t, h.Run("anna", "holdfast status --exit-code; holdfast doctor"), "will not start|^warning +(schedule|program)")

	h.Run(root, "dpkg --install "+packageFile+"; rm ~anna/go/bin/holdfast")
	awaitRun(h, "Failed to start")
	lacks(t, fails(t, h, 1, "anna", "holdfast doctor"), "^ok +schedule")
	status := fails(t, h, 8, "anna", "holdfast status --exit-code")
	shows(t, status, "job shop", "the hourly check", "the drill", "the store's service", "/home/anna/go/bin/holdfast is gone")
	h.Run("anna", printed(t, status, `^ATTENTION: .* is gone; next: (.*)$`))
	backsUpAlone(h)
	h.Run("anna", "holdfast status --exit-code; systemctl --user start --all 'holdfast-jobs-*.service' 'holdfast-drill-*.service'")

	h.Run(root, "dpkg --install "+packageFile)
	backsUpAlone(h)
	restart := printed(t, h.Run("anna", "holdfast doctor"), `from before an upgrade\s+(?:next: )?(holdfast .*)$`)
	h.Run("anna", "until "+restart+"; do sleep 1; done") // it refuses during a backup
	lacks(t, h.Run("anna", "holdfast snapshots; holdfast doctor"), "will not start|^warning +(schedule|program)")
	h.Await("pgrep -u anna -fx '/usr/bin/holdfast store run'")
}
