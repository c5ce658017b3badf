package main

import (
	"crypto/ed25519"
	"crypto/sha256"
	"encoding/base64"
	"encoding/binary"
	"errors"
	"fmt"
	"os"
	"strconv"
	"strings"

	"golang.org/x/mod/sumdb/note"
	"golang.org/x/mod/sumdb/tlog"
)

// The first byte of a cosigner's key (c2sp.org/tlog-cosignature).
const cosignerType = 4

// cosigner is a note.Verifier of cosignatures, which the package note does not know.
type cosigner struct {
	name string
	key  ed25519.PublicKey
}

func (c cosigner) Name() string { return c.name }

func (c cosigner) KeyHash() uint32 {
	sum := sha256.Sum256(append(append([]byte(c.name), '\n', cosignerType), c.key...))
	return binary.BigEndian.Uint32(sum[:])
}

func (c cosigner) Verify(text, signature []byte) bool {
	return len(signature) == 8+ed25519.SignatureSize &&
		ed25519.Verify(c.key, cosigned(binary.BigEndian.Uint64(signature), text), signature[8:])
}

func (c cosigner) String() string {
	typed := base64.StdEncoding.EncodeToString(append([]byte{cosignerType}, c.key...))
	return fmt.Sprintf("%s+%08x+%s", c.name, c.KeyHash(), typed)
}

func cosigned(seconds uint64, text []byte) []byte {
	return fmt.Appendf(nil, "cosignature/v1\ntime %d\n%s", seconds, text)
}

func parseCosigner(text string) (cosigner, error) {
	parts := strings.SplitN(text, "+", 3)
	typed, err := base64.StdEncoding.DecodeString(parts[len(parts)-1])
	if err == nil && len(typed) == 1+ed25519.PublicKeySize {
		if key := (cosigner{parts[0], typed[1:]}); key.String() == text {
			return key, nil
		}
	}
	return cosigner{}, fmt.Errorf("%q is no cosigner's key", text)
}

// policy says whose signatures make a checkpoint (c2sp.org/tlog-policy).
type policy struct {
	log       note.Verifier
	witnesses map[string]cosigner
	groups    [][]string // name, threshold, members
	quorum    string
}

func readPolicy(path string) (*policy, error) {
	text, err := os.ReadFile(path)
	if err != nil {
		return nil, err
	}
	p := &policy{witnesses: map[string]cosigner{}}
	for _, line := range strings.Split(string(text), "\n") {
		switch words := strings.Fields(line); {
		case len(words) == 0 || strings.HasPrefix(line, "#"):
		case words[0] == "log" && len(words) > 1:
			p.log, err = note.NewVerifier(words[1])
		case words[0] == "witness" && len(words) > 2:
			p.witnesses[words[1]], err = parseCosigner(words[2])
		case words[0] == "group" && len(words) > 3:
			p.groups = append(p.groups, words[1:])
		case words[0] == "quorum" && len(words) == 2:
			p.quorum = words[1]
		default:
			err = fmt.Errorf("%q is no line of a policy", line)
		}
		if err != nil {
			return nil, err
		}
	}
	if p.log == nil {
		return nil, errors.New("the policy names no log")
	}
	return p, nil
}

// open answers the tree of a checkpoint that the log and enough witnesses have signed.
func (p *policy) open(checkpoint []byte) (tlog.Tree, *note.Note, error) {
	known := []note.Verifier{p.log}
	for _, key := range p.witnesses {
		known = append(known, key)
	}
	opened, err := note.Open(checkpoint, note.VerifierList(known...))
	if err != nil {
		return tlog.Tree{}, nil, err
	}
	if !p.isMet(opened.Sigs) {
		return tlog.Tree{}, nil, errors.New("too few have signed")
	}
	lines := strings.Split(opened.Text, "\n")
	if len(lines) != 4 || lines[0] != p.log.Name() {
		return tlog.Tree{}, nil, errors.New("it is no checkpoint of this log")
	}
	size, badSize := strconv.ParseInt(lines[1], 10, 64)
	root, badRoot := tlog.ParseHash(lines[2])
	return tlog.Tree{N: size, Hash: root}, opened, first(badSize, badRoot)
}

func (p *policy) isMet(verified []note.Signature) bool {
	hasSigned := func(key note.Verifier) bool {
		for _, signature := range verified {
			if signature.Name == key.Name() && signature.Hash == key.KeyHash() {
				return true
			}
		}
		return false
	}
	met := map[string]bool{}
	for name, key := range p.witnesses {
		met[name] = hasSigned(key)
	}
	for _, group := range p.groups {
		members := group[2:]
		needed, err := strconv.Atoi(group[1])
		if err != nil {
			needed = map[bool]int{true: 1, false: len(members)}[group[1] == "any"]
		}
		for _, member := range members {
			if met[member] {
				needed--
			}
		}
		met[group[0]] = needed <= 0
	}
	return hasSigned(p.log) && met[p.quorum]
}

func parseHashes(lines []string) ([]tlog.Hash, error) {
	hashes := make([]tlog.Hash, len(lines))
	for at, line := range lines {
		var err error
		if hashes[at], err = tlog.ParseHash(line); err != nil {
			return nil, err
		}
	}
	return hashes, nil
}
