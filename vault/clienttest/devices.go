package clienttest

import (
	"os"
	"path/filepath"

	"holdfast/vault/devices"
)

// Request has a machine ask, and returns the file.
func (m *Merchant) Request(name string) string {
	m.T.Helper()
	text, _, err := devices.RequestToJoin(m.Home, "shop", name, m.Options())
	if err != nil {
		m.T.Fatal(err)
	}
	path := filepath.Join(m.T.TempDir(), "request")
	if err := os.WriteFile(path, text, 0o600); err != nil {
		m.T.Fatal(err)
	}
	return path
}

// Admits has the owner answer a request, and returns the invitation.
func (m *Merchant) Admits(request string, n devices.NewDevice) (devices.Invite, error) {
	m.T.Helper()
	var err error
	if n.Request, err = devices.ReadRequest(request); err != nil {
		m.T.Fatal(err)
	}
	s := m.Open()
	defer s.Close()
	invite, _, err := s.Registry.AddDevice(m.T.Context(), m.Kit.Entropy, n)
	if err != nil {
		return devices.Invite{}, err
	}
	text, err := invite.Text()
	if err != nil {
		m.T.Fatal(err)
	}
	path := request + ".invite"
	if err := os.WriteFile(path, text, 0o600); err != nil {
		m.T.Fatal(err)
	}
	return devices.ReadInvite(path)
}

// Joined is a machine that has joined by request and invitation.
func (m *Merchant) Joined(name string, n devices.NewDevice) *Merchant {
	m.T.Helper()
	other := EmptyMachine(m.T, m.Net)
	invite, err := m.Admits(other.Request(name), n)
	if err != nil {
		m.T.Fatal(err)
	}
	got, err := devices.Join(m.T.Context(), other.Home, devices.JoinOptions{Invite: invite, Vault: m.Kit.Vault, Options: other.Options()})
	if err != nil {
		m.T.Fatal(err)
	}
	if got.Profile.Name != "shop" || got.Profile.Vault != m.Kit.Vault {
		m.T.Errorf("joined %s %s", got.Profile.Name, got.Profile.Vault)
	}
	return other
}
