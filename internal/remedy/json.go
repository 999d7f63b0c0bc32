package remedy

import (
	"encoding/json"
	"strings"
)

// hereInJSON stands for Here in JSON.
const hereInJSON = "{command}"

// fields is a Remedy without its methods.
type fields Remedy

// MarshalJSON implements json.Marshaler.
func (r Remedy) MarshalJSON() ([]byte, error) {
	r.Text = strings.ReplaceAll(r.Text, Here, hereInJSON)
	return json.Marshal(fields(r))
}

// UnmarshalJSON implements json.Unmarshaler.
func (r *Remedy) UnmarshalJSON(p []byte) error {
	if err := json.Unmarshal(p, (*fields)(r)); err != nil {
		return err
	}
	if r.Command != nil {
		r.Text = strings.Replace(r.Text, hereInJSON, Here, 1+len(r.More))
	}
	return nil
}
