//go:build slow

package scenario

import (
	"bytes"
	"fmt"
	"net"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"time"

	"github.com/aws/aws-sdk-go-v2/aws"

	"holdfast/internal/notify"
	"holdfast/internal/notify/mailtest"
	"holdfast/node/nodeconfig"
	"holdfast/testnet"
	"holdfast/testnet/street"
	"holdfast/vault/local"
)

// This file is the story that TestStartPages tells. A step of enter names a command of the pages by a few of
// its words. A step of aside is what the pages leave to other people, or name only in a sentence.

const (
	invitationLine = `(hfinv1\w{20,})\n`
	waitsForOthers = 14 // the exit code of a request that is made
	annasAddress   = "anna@example.org"
	carRoot        = "baguqfiheaiqlwxald7wb2wnrxz4lgymjugp7yxbc7skcyqrcig5qcbhgglguh3i"
)

// town has the machines of the story. Those without a node share one host, which also has the mail and web servers.
type town struct {
	*telling
	homes *street.Host
	post  *mailtest.Server
	shops map[string]*till
}

func (s *telling) tell() {
	w := &town{telling: s, homes: s.street.Public(), shops: map[string]*till{}}
	w.post = mailtest.Serve(s.t, w.listen())
	w.parseTheRest(w.machine("reader"))
	w.operatorsJoin()

	bakery, books := w.shops["bakery"], w.shops["books"]
	w.merchantSetsUp(bakery)
	anna, ben := w.guardiansAccept(books)
	w.guardianGetsMail(anna)
	w.guardianDecides(books, anna)
	awaitHelp := w.guardiansHelp(books, anna, ben)
	w.guardiansUseFiles(w.shops["cafe"])
	w.pointerLeadsBack(bakery)
	awaitHelp()
	w.bakeryBurns(bakery)
}

func (w *town) machine(name string) *till { return newTill(w.t, name, w.homes) }

func (w *town) listen() net.Listener {
	l, err := w.homes.Listen()
	must(w.t, err)
	return l
}

func (w *town) operatorsJoin() {
	bakery := newTill(w.t, "bakery", w.street.Public())
	w.shops["bakery"] = bakery
	w.aside(bakery, 0, "network create test-high-street --name bakery --offer 500MB") // only such a name allows a vault without a cooling-off
	books, line := w.invite("bakery", "books")
	w.aside(books, 0, "network join --offer 500MB "+line)
	w.enterUntil(books, "network status", "all 2 operators can be reached")
	w.enter(books, "node save-keys")
	w.startNode(w.joinQuickly("bakery", "florist"), w.post.Route())
	w.startNode(w.joinQuickly("books", "cafe"), notify.Config{})
	w.startNode(w.joinQuickly("florist", "grocer"), w.post.Route())
	w.enterUntil(bakery, "network status", "all 5 operators can be reached")
	w.aside(bakery, 0, "network invite kiosk --merchant --quota 50GB")
	w.aside(bakery, 0, "node status")
	w.aside(bakery, 0, "node doctor")
}

// invite gives a shop a new machine and an invitation.
func (w *town) invite(inviter, name string) (m *till, line string) {
	w.shops[name] = newTill(w.t, name, w.street.Public())
	return w.shops[name], w.pick(w.enter(w.shops[inviter], "network invite ="+name), invitationLine)
}

// joinQuickly starts no node, and so saves the seconds in which join tests the connection.
func (w *town) joinQuickly(inviter, name string) *till {
	m, line := w.invite(inviter, name)
	w.aside(m, 0, "network join --offer 500MB --no-service "+line)
	return m
}

func (w *town) startNode(m *till, mail notify.Config) {
	dir := filepath.Join(m.home(), ".local/share/holdfast/node")
	c, err := nodeconfig.ReadConfig(dir)
	must(w.t, err)
	c.Notify = mail
	must(w.t, nodeconfig.WriteConfig(dir, c))
	w.aside(m, 0, "node service install")
}

// stock gives a shop its files.
func (w *town) stock(m *till) {
	must(w.t, os.MkdirAll(m.files(), 0o755))
	for _, name := range []string{"orders.sql", "prices.csv"} {
		must(w.t, os.WriteFile(filepath.Join(m.files(), name), []byte(name+" of "+m.name), 0o644))
	}
}

// restored returns the one folder below target that has a shop's files, after comparing them.
func (w *town) restored(shop, m *till, target string) string {
	got, err := filepath.Glob(filepath.Join(m.dir, target))
	if err != nil || len(got) != 1 {
		w.t.Fatalf("%s of %s matches %v: %v", target, m.name, got, err)
	}
	_, err = testnet.Compare(w.t.Context(), shop.files(), got[0])
	must(w.t, err)
	return got[0]
}

func (w *town) copyFile(name string, from, to *till) {
	must(w.t, copyFile(filepath.Join(from.dir, name), filepath.Join(to.dir, name), 0o600))
}

func (w *town) kitOf(m *till) local.Kit {
	text, err := os.ReadFile(filepath.Join(m.dir, kitOnPage))
	must(w.t, err)
	kit, err := local.ReadKit(bytes.NewReader(text))
	must(w.t, err)
	return kit
}

func (w *town) merchantSetsUp(m *till) {
	w.stock(m)
	w.pick(w.enter(m, "setup"), `is created, with (5) operators`) // the later steps need all of them
	m.putKitAway()
	w.enter(m, "status")
	must(w.t, os.Remove(filepath.Join(m.files(), "orders.sql")))
	w.enter(m, "restore latest:/srv/shop/orders.sql")
	w.aside(m, 0, "find orders.sql")
	w.enter(m, "snapshots")
	w.enter(m, "restore latest:/srv/shop --target =back")
	w.restored(m, m, "back")
}

func (w *town) guardiansAccept(owner *till) (anna, ben *till) {
	anna, ben = w.machine("Anna"), w.machine("Ben")
	for _, g := range []*till{anna, ben, w.machine("Cleo")} {
		line := w.pick(w.enter(owner, "guardian invite ="+g.name), invitationLine)
		words := w.pick(w.enter(g, "guardian accept ="+line), `(?m)^((?:[a-z]+ ){9}[a-z]+)$`)
		w.enterUntil(owner, "guardian invitations", g.name+" has accepted")
		w.pick(w.enter(owner, "guardian verify ="+g.name), "("+words+")")
	}
	w.aside(owner, 0, "vault create shop --guardian Anna --guardian Ben --guardian Cleo --device office --retention 0s --kit kit.txt --yes")
	w.enter(anna, "guardian requests")
	w.aside(anna, 0, "guardian confirm")
	return anna, ben
}

func (w *town) guardianGetsMail(anna *till) {
	w.enterUntil(anna, "guardian mail "+annasAddress, `a code comes from each of \w+, \w+;`)
	codes := w.post.Codes(w.t, annasAddress, 2)
	w.enter(anna, "guardian mail --code ="+codes[0]+" --code ="+codes[1])
	w.enter(anna, "watch install --mail =watcher@example.org --smtp ="+w.post.Addr())
}

// backUp returns the ID of a new snapshot.
func (w *town) backUp(m *till) string {
	return w.pick(w.aside(m, 0, "backup --host office "+m.files()), `snapshot ([0-9a-f]{8})\b`)
}

func (w *town) guardianDecides(owner, anna *till) {
	w.stock(owner)
	first := w.backUp(owner)
	then := time.Now().Unix()
	wait(w.t, "another second begins", func() bool { return time.Now().Unix() != then }) // the page shows two times
	w.aside(owner, waitsForOthers, "forget --apply --reason 'old test backups' "+first+" "+w.backUp(owner))
	w.enter(anna, "guardian requests")
	w.enter(anna, "guardian veto")
	w.pick(w.aside(anna, 0, "guardian requests --all"), `(vetoed by Anna)`)
	w.aside(owner, waitsForOthers, "vault change --trash 1h --phrase-file kit.txt")
	w.enter(anna, "guardian approve")
}

// guardiansHelp starts three commands that wait for each other, while the story goes on.
func (w *town) guardiansHelp(owner, anna, ben *till) (await func()) {
	m, step := w.machine("new"), "recover"
	helpers := []typed{w.begin(anna, "guardian assist"), w.begin(ben, "guardian assist")}
	for _, h := range helpers {
		step += " --guardian =" + w.await(h, invitationLine)
	}
	recovery := w.begin(m, step)
	return func() {
		out := w.end(recovery, 0)
		for i, name := range []string{"Anna", "Ben"} {
			w.pick(w.end(helpers[i], 0), "("+w.pick(out, name+` by telephone: (.*)\n`)+")")
		}
		w.restored(owner, m, "restored/*"+owner.files())
	}
}

// guardiansUseFiles has a vault without waiting times, so that there is a deletion to undo.
func (w *town) guardiansUseFiles(owner *till) {
	anna, ben, m := w.machine("Anna"), w.machine("Ben"), w.machine("new")
	w.enter(anna, "guardian init")
	w.aside(ben, 0, "guardian init --key ben.key --name Ben")
	w.copyFile("anna.key.pub", anna, owner)
	w.copyFile("ben.key.pub", ben, owner)
	w.aside(owner, 0, "vault create shop --guardian anna.key.pub --guardian ben.key.pub --retention 0s --cooling-off 0 --kit kit.txt --yes")
	kit := w.kitOf(owner)
	card := fmt.Sprintf("--vault =%s --bootstrap =%s", kit.Vault, kit.Bootstrap[0])
	w.enter(anna, "guardian confirm "+card)
	w.enter(ben, "guardian confirm --key =ben.key "+card)

	w.stock(owner)
	w.aside(owner, waitsForOthers, "forget --apply "+w.backUp(owner))
	w.enter(anna, "guardian approve")
	w.enter(ben, "guardian approve")
	w.aside(owner, 0, "release run")
	w.enter(anna, "guardian undo")
	w.aside(owner, 0, "guardian init --key cleo.key --name Cleo")
	w.aside(owner, waitsForOthers, "vault change --add-guardian cleo.key.pub --phrase-file kit.txt")

	w.aside(ben, 0, "guardian share show --out ben.txt")
	w.copyFile("anna.key", anna, m)
	w.copyFile("ben.txt", ben, m)
	w.enter(m, "recover --share")
	w.aside(m, 0, "restore latest:"+owner.files()+" --target back")
	w.restored(owner, m, "back")
}

// pointerLeadsBack recovers through a web page. No test can publish the DNS record that the page has instead.
func (w *town) pointerLeadsBack(owner *till) {
	w.enter(owner, "vault pointer --dns")
	w.enter(owner, "vault paper --pointer")
	line := w.aside(owner, 0, "vault pointer --phrase-file kit.txt")
	web := &httptest.Server{Listener: w.listen(), Config: &http.Server{Handler: http.HandlerFunc(func(to http.ResponseWriter, _ *http.Request) {
		fmt.Fprint(to, line)
	})}}
	web.Start()
	defer web.Close()
	m := w.machine("new")
	m.words = w.kitOf(owner).Entropy.Phrase()
	w.enter(m, "recover --pointer ="+web.URL)
}

// storePhoto puts one object into the bucket photos, through a gateway that runs only for this.
func (w *town) storePhoto(m *till, photo string) {
	gateway := w.begin(m, "serve s3")
	w.await(gateway, `(ready) for reads and writes`)
	variable := func(name string) string { return w.await(gateway, `AWS_`+name+`=(\S+)\n`) }
	key := aws.Credentials{AccessKeyID: variable("ACCESS_KEY_ID"), SecretAccessKey: variable("SECRET_ACCESS_KEY")}
	client := &http.Client{Timeout: stall, Transport: &http.Transport{DisableKeepAlives: true, DialContext: m.host.Dial}}
	for _, put := range []struct{ path, body string }{{"/photos", ""}, {"/photos/window.jpg", photo}} {
		r, err := http.NewRequest(http.MethodPut, variable("ENDPOINT_URL")+put.path, strings.NewReader(put.body))
		must(w.t, err)
		must(w.t, signS3(r, []byte(put.body), key))
		response, err := client.Do(r)
		if err != nil || response.Body.Close() != nil || response.StatusCode != http.StatusOK {
			w.breakOff("PUT %s: %v, %v\n%s", put.path, response, err, gateway.screen())
		}
	}
	gateway.interrupt()
	w.end(gateway, 0)
}

func (w *town) bakeryBurns(lost *till) {
	const photo = "the shop window"
	w.storePhoto(lost, photo)
	must(w.t, copyFile("../../gateway/ipfs/testdata/kubo.car", filepath.Join(lost.dir, "site.car"), 0o600))
	w.aside(lost, 0, "import car site.car")
	lost.switchOff()

	m, line := w.invite("books", "bakery")
	w.copyFile(kitOnPage, lost, m)
	w.enter(m, "recover --phrase-file")
	files := w.restored(lost, m, "restored/*"+lost.files())
	w.enter(m, "restore --bucket")
	if got, err := os.ReadFile(filepath.Join(m.dir, "photos", "window.jpg")); string(got) != photo {
		w.t.Fatalf("the photo is %q: %v", got, err)
	}
	w.enter(m, "export car ="+carRoot+" --output =site.car")

	w.aside(m, 0, "network join --offer 500MB --no-service "+line)
	must(w.t, os.MkdirAll(filepath.Dir(m.files()), 0o755))
	must(w.t, os.Rename(files, m.files()))
	w.pick(oneLine(w.enter(m, "setup /srv/shop --phrase-file")), `Setup is NOT complete.*NOT resumed from .*(access key)`) // the gateway's
	w.pick(w.aside(m, 0, "setup --yes --decline all"), `(Setup is complete)`)
	list := w.enter(m, "vault device list")
	own := w.pick(list, `this machine is (\w+)`)
	for _, device := range regexp.MustCompile(`(?m)^\S+ +full +(\w+)`).FindAllStringSubmatch(list, -1) {
		if device[1] != own {
			w.enter(m, "vault device revoke ="+device[1])
		}
	}
}
