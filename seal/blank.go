package seal

import (
	"bytes"
	"errors"
	"fmt"
	"io"

	"filippo.io/age"
)

// Blank is a section without content yet: a fresh key, and the header that wraps it. Making one is all of a section's
// public-key work, so a writer can do that before its content arrives. It serves one section.
type Blank struct {
	out        struct{ *bytes.Buffer } // what the cipher writes to; Begin replaces the buffer
	cipher     io.WriteCloser          // nil after Begin
	key        *PayloadKey             // behind a pointer, which fmt does not follow
	recipients int
}

// NewBlank draws a key and wraps it for the recipients.
func NewBlank(recipients ...Recipient) (*Blank, error) {
	to, err := ageRecipients(recipients)
	if err != nil {
		return nil, fmt.Errorf("begin section: %w", err)
	}
	first := &keyWitness{HybridRecipient: to[0].(*age.HybridRecipient)}
	to[0] = first
	b := &Blank{recipients: len(recipients)}
	b.out.Buffer = new(bytes.Buffer)
	if b.cipher, err = age.Encrypt(&b.out, to...); err != nil {
		return nil, fmt.Errorf("begin section: %w", err)
	}
	nonce := b.out.Bytes()[b.out.Len()-nonceSize:]
	b.key = new(first.key.PayloadKey([nonceSize]byte(nonce)))
	return b, nil
}

// Begin is NewSectionWriter with this key. It fails if the blank has begun a section already.
func (b *Blank) Begin(buf *bytes.Buffer, limit int64) (*SectionWriter, error) {
	if b.cipher == nil {
		return nil, errors.New("begin section: its key was used before")
	}
	most := maxPlain(b.recipients)
	lacksFooter := limit > 0 && limit < footerSize
	if limit < 0 || limit > most || lacksFooter {
		return nil, fmt.Errorf("begin section: a limit of %d bytes is not possible", limit)
	}
	w := &SectionWriter{cipher: b.cipher, limit: limit, bounded: limit > 0, header: b.out.Len() - nonceSize, key: b.key}
	if !w.bounded {
		w.limit = most
	}
	buf.Write(b.out.Bytes())
	b.out.Buffer = buf
	b.cipher = nil
	return w, nil
}

// keyWitness is a recipient that remembers the file key which age has drawn.
type keyWitness struct {
	*age.HybridRecipient
	key FileKey
}

func (r *keyWitness) WrapWithLabels(key []byte) ([]*age.Stanza, []string, error) {
	r.key = FileKey(key)
	return r.HybridRecipient.WrapWithLabels(key)
}
