package seal

import (
	"bytes"
	"testing"
)

func TestABlankBeginsOneSection(t *testing.T) {
	blank, err := NewBlank(testIdentity(t, 1).Recipient())
	if err != nil {
		t.Fatal(err)
	}
	if _, err := blank.Begin(new(bytes.Buffer), 0); err != nil {
		t.Fatal(err)
	}
	var second bytes.Buffer
	if _, err := blank.Begin(&second, 0); err == nil || second.Len() > 0 {
		t.Errorf("the key has begun a second section of %d bytes: %v", second.Len(), err)
	}
}
