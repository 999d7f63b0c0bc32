//go:build slow

package movetest

import (
	"bytes"
	"fmt"
	"net/http"
	"regexp"
	"strconv"
	"testing"
	"time"
)

// The nodes have room for neither the held state nor the bucket. Both stay readable in the old vault, and no hint evicts it.
func TestBucketsThatDoNotFitStayOnlyIfAccepted(t *testing.T) {
	play(t, 1, "70MB", func(s *story) {
		past, present := s.fillBucket(5_000_000, 12_000_000)
		s.expect(s.owner, 15, words(move+" --switch-anyway"), "state of the buckets  held until", "the whole bucket photos", "only before the switch", "!"+eviction)
		s.wantObject("present", present)

		s.expect(s.owner, 0, words(move+" --leave-history"), "the buckets, which did not fit", keepOld, "!"+eviction)
		s.expect(s.owner, 0, words("status --vault shop-old"), keepOld, "!"+eviction)
		s.wantObject("present", present, "--vault", "shop-old")
		s.wantObject("past", past, "--vault", "shop-old", "--at", s.heldAt)

		refusal := s.expect(s.owner, 15, words("vault move --late"), "volume resize main", "!volume add")
		s.addVolumes(refusal) // against the hint
		s.expect(s.owner, 15, words("vault move --late"), "no space is left", "volume resize main")
		s.enlargeMainVolumes(refusal)
		s.expect(s.owner, 0, words("vault move --late"), "held states of buckets", "!"+eviction)
		s.wantObject("present", present)
		s.expect(s.owner, 0, words("status --vault shop-old"), keepOld, "only before the switch", "!--late", "!"+eviction)
	})
}

// The bucket fits, and its held state does not. That state is carried if the operators offer more before the switch.
func TestHeldStateThatDoesNotFitWaitsForRoom(t *testing.T) {
	play(t, 1, "70MB", func(s *story) {
		past, present := s.fillBucket(16_000_000, 1_000_000)
		refusal := s.expect(s.owner, 15, words(move), "state of the buckets  held until", "!the whole bucket", "volume resize main", "!"+eviction)
		s.enlargeMainVolumes(refusal)
		s.expect(s.owner, 0, words(move), "!would stay behind", keepOld, "!"+eviction) // the deletion has raised an alarm, which is still open
		s.expect(s.owner, 0, words("status --vault shop-old"), keepOld, "before a sudden loss", "!--late", "!"+givingUp)
		s.wantObject("present", present)
		s.wantObject("past", past, "--at", s.heldAt)
	})
}

// The room of a vault with buckets leaves out a gateway's reserve, so the size in the hint must have that too.
func TestSizeInTheHintIsEnoughBesideBuckets(t *testing.T) {
	play(t, 1, "70MB", func(s *story) {
		s.nights(7, 8_000_000)
		g := s.owner.Serve()
		g.Do(http.MethodPut, "/photos", nil)
		g.Do(http.MethodPut, "/photos/one", []byte("short"))
		g.Stop()
		s.loseTwo()
		s.write("orders", 8_000_000)
		s.expect(s.owner, 0, words(move+" --leave-history"), keepOld)
		refusal := s.expect(s.owner, 15, words("vault move --late"), "node volume add DIR")
		s.addVolumes(refusal)
		s.expect(s.owner, 0, words("vault move --late"), "!would stay behind")
	})
}

const shrunkMegabytes = 18

// fillBucket leaves one object only in the state of a month's start, and another in the bucket. Then two shops are lost.
func (s *story) fillBucket(pastSize, presentSize int) (past, present []byte) {
	s.nights(1, 10_000)
	past, present = s.noise(pastSize), s.noise(presentSize)
	g := s.owner.Serve()
	g.Do(http.MethodPut, "/photos", nil)
	g.Do(http.MethodPut, "/photos/past", past)
	g.Stop()

	s.awaitNextMonth()
	g = s.owner.Serve()
	time.Sleep(2 * time.Minute)
	g.Do(http.MethodDelete, "/photos/past", nil)
	g.Do(http.MethodPut, "/photos/present", present)
	g.Stop()
	held := regexp.MustCompile(`(?m)^\w+  (\S+ \S+) .*\(buckets\)$`).FindAllStringSubmatch(s.owner.Run("hold", "list").Out, -1)
	if held == nil {
		s.Fatal("no state of the buckets is held")
	}
	s.heldAt = held[len(held)-1][1]
	for _, shop := range s.shops {
		shop.Shrink(shrunkMegabytes * 1_000_000)
	}
	time.Sleep(time.Minute)
	s.loseTwo()
	return past, present
}

func (s *story) awaitNextMonth() {
	now := time.Now().UTC()
	s.rest(time.Until(time.Date(now.Year(), now.Month()+1, 1, 1, 0, 0, 0, time.UTC)))
}

func (s *story) addVolumes(refusal string) {
	for _, shop := range s.shops[2:] {
		shop.Run("node", "volume", "add", shop.Path("disk2"), "--size", fmt.Sprint(s.megabytesToOffer(refusal), "MB"))
	}
	time.Sleep(time.Minute)
}

func (s *story) enlargeMainVolumes(refusal string) {
	for _, shop := range s.shops[2:] {
		shop.Run("node", "volume", "resize", "main", "--size", fmt.Sprint(shrunkMegabytes+s.megabytesToOffer(refusal), "MB"))
	}
	time.Sleep(time.Minute)
}

func (s *story) megabytesToOffer(refusal string) int {
	s.Helper()
	found := regexp.MustCompile(`to offer (\d+)MB more each`).FindStringSubmatch(refusal)
	if found == nil {
		s.Fatalf("no size in:\n%s", refusal)
	}
	size, err := strconv.Atoi(found[1])
	s.Must(err)
	return size
}

func (s *story) wantObject(key string, want []byte, flags ...string) {
	s.Helper()
	if got := s.owner.Run(words("dump --bucket photos "+key, flags...)...).Out; !bytes.Equal([]byte(got), want) {
		s.Fatalf("the object %s has other bytes", key)
	}
}
