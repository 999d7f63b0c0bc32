//go:build slow

package years

import (
	"crypto/sha256"
	"encoding/base32"
	"encoding/binary"
	"fmt"
	"maps"
	"net/http"
	"os"
	"slices"
	"strings"
	"time"
)

// This file holds the shop's work, and the model of what it has been promised. The model uses no code of the program.

// contents are files, objects or blocks by their names.
type contents map[string]string

type backup struct {
	time      time.Time
	files     contents
	series    int // a new device begins a new one, and no job thins out the old
	heldUntil int
	vault     string // in which it was made
}

type lock struct {
	content string
	until   int
}

type model struct {
	files   contents // in the shop's folder
	backups []backup
	series  int
	objects contents            // by CID
	buckets map[string]contents // the current objects; the pins count as a bucket
	before  map[string]contents // what a bucket, or the folder, had before a harm that is not undone yet
	unsure  map[string]bool     // BUCKET/KEY, if its last write was refused: it may have taken effect
	locks   []lock
	states  []state
	thefts  []theft
	raid    *raid          // nil unless harm to the merchants waits to be undone
	ends    map[string]int // the day on which a certificate, a grant or an allowance runs out

	ambushed string // the object that a thief takes when the next month begins; may be empty

	written map[int]int     // bytes that went into the buckets, by day
	frozen  int             // bytes of the buckets' past that a replaced gateway has left
	old     int             // bytes of the old versions in shops
	traffic map[int]traffic // by day
	moves   int64           // to a new vault
	drilled int64           // the bytes of the last drill, on whichever day it ran
}

const (
	folder  = "the folder"
	live    = "live"    // its objects are overwritten
	archive = "archive" // it only grows
	tax     = "tax"     // it has locked versions
	shops   = "shops"   // it has versions, and a prefix for each merchant; the first event that needs it makes it
	market  = "market"  // the same without versions
	pins    = "_ipfs"

	keptDays, keptMonths = 90, 12 // as setup says
	lockDays             = 400
	large, small         = 24_000, 500
	perEntry             = 24_000 // two small segments, whose shards take whole blocks
)

func newModel() model {
	return model{
		files: contents{}, objects: contents{}, buckets: map[string]contents{live: {}, archive: {}, tax: {}, shops: {}, market: {}, pins: {}},
		before: map[string]contents{}, unsure: map[string]bool{}, ends: map[string]int{}, written: map[int]int{}, traffic: map[int]traffic{},
	}
}

// kept applies the job's keep rules to a series of backups.
func kept(all []backup, today int) (some []backup) {
	months := map[string]bool{}
	for _, b := range slices.Backward(all) {
		month := b.time.Format("2006-01")
		monthly := len(b.files) > 0 && !months[month] && len(months) < keptMonths // an emptied snapshot stands for no month
		if monthly {
			months[month] = true
		}
		if monthly || all[len(all)-1].time.Sub(b.time) < keptDays*day || today < b.heldUntil {
			some = append(some, b)
		}
	}
	return some
}

func (w *world) noise(size int) string {
	p := make([]byte, size)
	for i := range p {
		p[i] = byte(w.random.Uint32())
	}
	return string(p)
}

func (w *world) setFile(name, content string) {
	w.files[name] = content
	w.write(w.path("shop", name), content)
}

func (w *world) setFolder(files contents) {
	check(os.RemoveAll(w.path("shop")), os.Mkdir(w.path("shop"), 0o700))
	w.files = contents{}
	for name, content := range files {
		w.setFile(name, content)
	}
}

func (w *world) fillFolder() {
	for i := range 14 {
		w.setFile(fmt.Sprint("letter-", i), w.noise(small))
	}
	w.setFile("orders.sql", w.noise(large))
}

func (w *world) noteBackup() {
	var previous time.Time
	if n := len(w.backups); n > 0 && w.backups[n-1].series == w.series {
		previous = w.backups[n-1].time
	}
	b := backup{time: w.now(), files: maps.Clone(w.files), series: w.series, vault: w.vault}
	if !*noLongPast { // such a run is to fail at the stolen data
		b.heldUntil = holdEnd(previous, b.time)
	}
	// The last backup before a month is held with its first, unless a move has carried it in between.
	n := len(w.backups)
	if !previous.IsZero() && w.backups[n-1].vault == w.vault {
		w.backups[n-1].heldUntil = max(w.backups[n-1].heldUntil, b.heldUntil)
	}
	w.backups = append(w.backups, b)
}

func (w *world) fillBuckets() {
	w.s3(http.MethodPut, live, "")
	w.s3(http.MethodPut, archive, "")
	w.s3(http.MethodPut, tax, "", "X-Amz-Bucket-Object-Lock-Enabled", "true")
	for i := range 12 {
		w.putInBucket(live, fmt.Sprint("page-", i), w.noise(large))
		w.putInBucket(archive, fmt.Sprint("old-", i), w.noise(small))
	}
	w.fillMarket()
	w.pin()
	w.lockInvoice("invoice-0")
	w.lockInvoice("invoice-1") // it stays, because a bucket that loses its only object raises an alarm
	w.deleteInBucket(tax, "invoice-0")
}

func (w *world) putInBucket(bucket, key, content string, headers ...string) bool {
	_, ok := w.s3(http.MethodPut, bucket+"/"+key, content, headers...)
	if w.unsure[bucket+"/"+key] = !ok; ok {
		w.buckets[bucket][key] = content
	} else if w.isCalm() {
		w.fail(quiet, "the gateway refuses a write on a quiet day")
	}
	w.written[w.day] += len(content)
	return ok
}

func (w *world) deleteInBucket(bucket, key string) {
	_, ok := w.s3(http.MethodDelete, bucket+"/"+key, "")
	if w.unsure[bucket+"/"+key] = !ok; ok {
		delete(w.buckets[bucket], key)
	}
}

// work is what the shop and its programs do in a week.
func (w *world) work() {
	week := w.day / 7
	if w.before[folder] == nil {
		w.setFile("orders.sql", w.noise(large))
		w.setFile(fmt.Sprint("letter-", week%14), w.noise(small))
	}
	for i := range 3 {
		w.putInBucket(live, fmt.Sprint("page-", (3*week+i)%12), w.noise(large))
	}
	w.putInBucket(archive, fmt.Sprint("week-", week), w.noise(small))
	switch week % 8 {
	case 1, 5:
		w.lockInvoice(fmt.Sprint("invoice-", week%3))
	case 2:
		w.putObject()
	case 3:
		w.pin()
	case 6:
		w.deleteInBucket(tax, fmt.Sprint("invoice-", week%3))
	case 7:
		if all := slices.Sorted(maps.Keys(w.buckets[pins])); len(all) > 3 {
			w.unpin(all[0])
		}
	}
}

func (w *world) lockInvoice(key string) {
	l := lock{w.noise(small), w.day + lockDays}
	until := firstDay().AddDate(0, 0, l.until+1).UTC().Format(time.RFC3339)
	if w.putInBucket(tax, key, l.content, "X-Amz-Object-Lock-Mode", "GOVERNANCE", "X-Amz-Object-Lock-Retain-Until-Date", until) {
		w.locks = append(w.locks, l)
	}
}

// succeeds runs a command of the shop's work, which may fail only while something is wrong.
func (w *world) succeeds(machine string, args ...string) (result, bool) {
	r := w.run(machine, args...)
	if r.code != 0 && w.isCalm() {
		w.fail(quiet, "holdfast %s fails on a quiet day: %s", args[0], r)
	}
	return r, r.code == 0
}

func (w *world) putObject() {
	content := w.noise(small)
	w.write(w.path("report.pdf"), content)
	if r, ok := w.succeeds(w.shop, "put", w.path("report.pdf")); ok {
		w.objects[find(`(baf\w+)`, r.out)] = content
	}
}

// pin imports a CAR file whose root is one raw block.
func (w *world) pin() {
	content := w.noise(small)
	sum := sha256.Sum256([]byte(content))
	root := "\x01\x55\x12\x20" + string(sum[:])
	header := "\xa2\x65roots\x81\xd8\x2a\x58\x25\x00" + root + "\x67version\x01"
	length := binary.AppendUvarint(nil, uint64(len(root)+len(content)))
	w.write(w.path("site.car"), string([]byte{byte(len(header))})+header+string(length)+root+content)
	cid := "b" + strings.ToLower(base32.StdEncoding.WithPadding(base32.NoPadding).EncodeToString([]byte(root)))
	if _, ok := w.succeeds(w.writer(), "import", "car", w.path("site.car")); ok {
		w.buckets[pins][cid] = content
	}
}

func (w *world) unpin(cid string) {
	w.succeeds(w.writer(), "ipfs", "unpin", cid)
	delete(w.buckets[pins], cid)
}

// mostSpace returns how many bytes the nodes may need for the vault.
func (w *world) mostSpace() int {
	const (
		redundancy = 2                 // the code 2/4
		lingers    = keptDays + 7 + 35 // automatic expiry and the trash; then a few weekly steps, and late people
		mostTiny   = 128               // logs that compaction leaves alone
	)
	total := w.frozen + 2*w.old + len(w.objects)*(small+perEntry) + len(w.locks)*(small+perEntry)
	total += min(w.day/7, mostTiny) * perEntry / 2
	total += w.changes[w.vault] * 7 * (large + perEntry) // stranded backups wait for the last of them
	for series := 0; series <= w.series; series++ {
		all := slices.DeleteFunc(slices.Clone(w.backups), func(b backup) bool { return b.series != series })
		total += (needed(all, kept(all, w.day-lingers)) + min(len(all), 5)) * (large + perEntry)
	}
	for _, objects := range w.buckets {
		for _, content := range objects {
			total += 2 * len(content) // compaction waits until half of a log is unused
		}
	}
	return redundancy * (total + w.recentPast(lingers) + w.longPast(w.day-lingers+keptDays))
}

// needed counts the backups that have first stored a file of a kept one. A segment stays while any part of it is needed.
func needed(all, kept []backup) int {
	first := map[int]bool{}
	for _, b := range kept {
		for name, content := range b.files {
			first[slices.IndexFunc(all, func(o backup) bool { return o.files[name] == content })] = true
		}
	}
	return len(first)
}

// recentPast returns the bytes of the buckets' states of the last days.
func (w *world) recentPast(days int) (total int) {
	for d, bytes := range w.written {
		if d >= w.day-days {
			total += 2*bytes + 2*perEntry // compaction may write it once more, and a day has two commits
		}
	}
	return total
}
