package guardiancmd

import "holdfast/vault/guardian"

// keyMessage is printed by guardian init.
type keyMessage struct {
	Name       string `json:"name"`        // of the guardian
	Key        string `json:"key"`         // the public key
	KeyFile    string `json:"key_file"`    // that holds the secret key
	PublicFile string `json:"public_file"` // to give to the vault's owner
}

func (keyMessage) MessageType() string { return "guardian" }

// shareMessage is printed by guardian share show.
type shareMessage struct {
	Share     string   `json:"share"` // secret
	Index     int      `json:"index"` // of the share
	Threshold int      `json:"threshold"`
	Of        int      `json:"of"` // how many shares there are
	Vault     string   `json:"vault"`
	Network   string   `json:"network"`
	Bootstrap []string `json:"bootstrap"` // addresses of the vault's nodes
	Charter   int64    `json:"charter"`   // number of the charter that holds the share
}

func (shareMessage) MessageType() string { return "share" }

func shareMessageOf(f guardian.ShareFile, charter int64) shareMessage {
	return shareMessage{
		Share: f.Share.Code(), Index: f.Share.Index, Threshold: f.Share.Threshold, Of: f.Share.Of,
		Vault: f.Vault.String(), Network: f.Network, Bootstrap: f.Bootstrap, Charter: charter,
	}
}

// sharePageMessage is printed by guardian share show --page.
type sharePageMessage struct {
	Vault string `json:"vault"`
	Page  string `json:"page"` // the file that was written
}

func (sharePageMessage) MessageType() string { return "paper" }

// confirmationMessage is printed by guardian confirm.
type confirmationMessage struct {
	Vault     string `json:"vault"`
	VaultName string `json:"vault_name"` // on this machine
	Charter   int64  `json:"charter"`    // the number of the charter that holds the share
	Name      string `json:"name"`       // of the guardian
	Key       string `json:"key"`        // the guardian's public key
	Index     int    `json:"index"`      // of the share
	Of        int    `json:"of"`         // how many shares there are
	Threshold int    `json:"threshold"`
	Kept      int    `json:"kept"`    // members that have stored the confirmation
	Members   int    `json:"members"` // of the vault
}

func (confirmationMessage) MessageType() string { return "confirmation" }
