package object

import "testing"

func TestNearbyReaderGuardsItsSmallerCache(t *testing.T) {
	r := NewReader(ReaderConfig{Nearby: true})
	defer r.Close()
	if r.cache.room > 2*fullBuffer {
		t.Errorf("the cache takes %d bytes", r.cache.room)
	}
	if r.cache.wanted == nil {
		t.Error("a scattered snapshot would fetch its segments again and again")
	}
}
