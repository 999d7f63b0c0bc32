//go:build slow

package hosted

import (
	"testing"

	"holdfast/internal/system/shell"
	"holdfast/testnet/hosts"
	"holdfast/testnet/street"
)

const setUp = "cd; mkdir -p shop; echo hello >shop/a; holdfast setup ~/shop --store ~/store --yes"

// packagedHost has the package, and some users.
func packagedHost(t *testing.T, users ...string) *hosts.Host {
	h := newHost(t, "shop", street.New(t).Public(), "/media/stick")
	h.Run(root, "dpkg --install "+packageFile)
	for _, user := range users {
		h.AddUser(user)
	}
	return h
}

// awaitTimers waits until a user's systemd runs the timers of the job, the hourly check and the drill.
func awaitTimers(h *hosts.Host, user string) {
	h.Await(`test "$(systemctl --user --machine ` + user + `@ list-units --state=active --no-legend 'holdfast-*.timer' | wc -l)" = 3`)
}

// None of these ways starts the user's systemd, or says where it listens.
func TestSetupByAnAdministrator(t *testing.T) {
	h := packagedHost(t, "anna", "ben", "cleo", "dan")
	for user, become := range map[string]string{"anna": "sudo -iu anna sh -c ", "ben": "su - ben -c ", "cleo": "su cleo -c "} {
		shows(t, h.Run(root, become+shell.Quote(setUp)), "A service runs it", "Backups run daily 03:30.")
		awaitTimers(h, user)
		h.Run(root, become+"'cd; holdfast status --exit-code && holdfast store stop'")
	}

	h.Run(root, "systemctl mask --now polkit") // now only root may turn lingering on
	const asDan = "su - dan -c "
	screen := fails(t, h, 8, root, asDan+shell.Quote(setUp))
	lacks(t, screen, "^Backups run")
	command := printed(t, screen, `^ +(sudo .*)$`)
	shows(t, fails(t, h, 8, root, asDan+"'holdfast status --exit-code'"), command)
	lacks(t, h.Run(root, asDan+"'holdfast doctor'"), "^ok +schedule")
	h.Run(root, command)
	awaitTimers(h, "dan")
	h.Run(root, asDan+"'holdfast status --exit-code'")
}

// The program is there again, but systemd's last attempt has failed.
func TestAFailedStartIsNotOK(t *testing.T) {
	h := packagedHost(t, "anna")
	h.Run("anna", setUp)
	const start = "systemctl --user start $(basename .config/systemd/user/holdfast-job-shop-*.service)"
	h.Run(root, "chmod go-x /usr/bin/holdfast")
	fails(t, h, 1, "anna", start)
	h.Run(root, "chmod go+x /usr/bin/holdfast")
	screen := fails(t, h, 1, "anna", "holdfast doctor")
	lacks(t, screen, "^ok +schedule")
	h.Run("anna", printed(t, screen, `systemd has failed to start .*\s+(holdfast .*)$`)+"; holdfast status --exit-code; "+start)
}

func TestANewTimeStartsNothing(t *testing.T) {
	h := packagedHost(t, "anna")
	h.Run("anna", setUp+` --schedule "daily $(date -d '+12 hours' +%R)"`)
	minute := h.Run(root, "date +%R")
	h.Await(`test "$(date +%R)" != ` + minute) // a time has passed since the timer began
	for _, change := range []string{
		`holdfast config change shop --schedule "daily $(date +%R)"`,
		`sed -i "s/^schedule = .*/schedule = 'hourly :$(date +%M)'/" .config/holdfast/holdfast.toml; holdfast schedule install`,
	} {
		// A timer that takes the time for a missed one has it as its next start, or has started the job already.
		h.Run("anna", change+`
			of() { systemctl --user show --all "holdfast-job-shop-*.$1" --property="$2" --value; }
			test "$(date -d "$(of timer NextElapseUSecRealtime)" +%s)" -gt $(($(date +%s) + 1800))
			test "$(of service ExecMainStartTimestampMonotonic)" = 0`)
	}
}

// Lingering starts the user's systemd at boot, when it cannot read the timers.
func TestAHomeThatIsUnlockedAtLogin(t *testing.T) {
	h := packagedHost(t, "anna")
	const unlock = "mount --bind /home/.anna /home/anna"
	h.Run(root, "mv /home/anna /home/.anna; install -d -o anna -m 500 /home/anna; "+unlock)
	atLogin := printed(t, h.Run("anna", setUp), `^ +(echo .*)$`)
	h.Reboot()
	h.Await("systemctl is-active user@$(id -u anna)")
	h.Run(root, unlock)
	shows(t, fails(t, h, 8, "anna", "holdfast status --exit-code"), "job shop", "will not start", "--repair")
	h.Run("anna", atLogin)
	h.Run("anna", "holdfast status --exit-code")
	awaitTimers(h, "anna")
}

func TestHostKilledBetweenTheHooks(t *testing.T) {
	h := packagedHost(t, "anna")
	h.Run("anna", setUp+`
		sed -i '/^\[jobs.shop\]/a before = "touch ~/closed; sleep 1000"\nafter = "rm -f ~/closed"' .config/holdfast/holdfast.toml
		systemctl --user disable --now $(basename .config/systemd/user/holdfast-jobs-*.timer)
		systemctl --user start --no-block $(basename .config/systemd/user/holdfast-job-shop-*.service)`)
	h.Await("test -e ~anna/closed")
	h.Kill()
	h.PowerOn()
	shows(t, fails(t, h, 8, "anna", "test -e closed; holdfast status --exit-code"), "after hook may not have run", "--finish", "the hourly check will not start")
	h.Run("anna", "holdfast schedule install --repair; systemctl --user start $(basename .config/systemd/user/holdfast-jobs-*.service); test ! -e closed")
	lacks(t, h.Run("anna", "holdfast status"), "--finish|will not start")
}

func TestNodeDoctorFollowsThePackage(t *testing.T) {
	h := packagedHost(t)
	h.Run(root, `holdfast operator init --key op.key --name bakery
		holdfast node init --dir /srv/holdfast --operator op.key --capacity 500MB --network test
		holdfast node service install`)
	const stale = "from before an upgrade"
	screen, _ := h.Try(root, "holdfast node doctor") // the lone node has other findings
	lacks(t, screen, stale)
	screen, _ = h.Try(root, "dpkg --install "+packageFile+"; holdfast node doctor")
	h.Run(root, printed(t, screen, stale+`\s+(?:next: )?(holdfast .*)$`))
	screen, _ = h.Try(root, "holdfast node doctor")
	lacks(t, screen, stale)
}

// The kit's stick is mounted below the folder that is backed up.
func TestKitOnAStickIsLeftOut(t *testing.T) {
	h := packagedHost(t)
	h.Run(root, `mkdir /srv/shop; echo hello >/srv/shop/a; echo hello >/media/note; echo hello >/media/stick/other
		holdfast setup /srv/shop --store /home/store --yes --kit /media/stick/kit.txt
		holdfast setup /media --yes --phrase-file /media/stick/kit.txt`)
	files := h.Run(root, "holdfast restore latest --target /root/back; find /root/back")
	shows(t, files, "media/note", "media/stick/other")
	lacks(t, files, `kit\.(txt|html)`)
}
