package main

import (
	"crypto/ed25519"
	"encoding/base64"
	"encoding/binary"
	"fmt"
	"io"
	"net"
	"net/http"
	"strconv"
	"strings"
	"sync"
	"time"

	"golang.org/x/mod/sumdb/tlog"
)

// witness cosigns what goes on from what it signed last (c2sp.org/tlog-witness).
type witness struct {
	cosigner
	secret ed25519.PrivateKey
	policy *policy
	turn   sync.Mutex
	last   tlog.Tree
}

// serve shows a folder and is a witness, on a free port of this machine; it prints the witness's
// key and the address.
func serve(p *policy, folder string) error {
	public, secret, err := ed25519.GenerateKey(nil)
	if err != nil {
		return err
	}
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		return err
	}
	w := &witness{cosigner: cosigner{"witness.example/outside", public}, secret: secret, policy: p}
	http.Handle("/", http.FileServer(http.Dir(folder)))
	http.HandleFunc("/add-checkpoint", func(answer http.ResponseWriter, request *http.Request) {
		status, text := w.add(request.Body)
		answer.WriteHeader(status)
		fmt.Fprintln(answer, text)
	})
	fmt.Printf("%s http://%s\n", w.cosigner, listener.Addr())
	return http.Serve(listener, nil)
}

func (w *witness) add(request io.Reader) (status int, text string) {
	body, unread := io.ReadAll(request)
	head, checkpoint, _ := strings.Cut(string(body), "\n\n")
	lines := strings.Split(head, "\n")
	old, badOld := strconv.ParseInt(strings.TrimPrefix(lines[0], "old "), 10, 64)
	proof, badProof := parseHashes(lines[1:])
	now, opened, badTree := w.policy.open([]byte(checkpoint))
	if err := first(unread, badOld, badProof, badTree); err != nil {
		return http.StatusBadRequest, err.Error()
	}
	w.turn.Lock()
	defer w.turn.Unlock()
	if old != w.last.N {
		return http.StatusConflict, strconv.FormatInt(w.last.N, 10)
	}
	if old == 0 && len(proof) > 0 || old > 0 && tlog.CheckTree(proof, now.N, now.Hash, old, w.last.Hash) != nil {
		return http.StatusUnprocessableEntity, "the proof is wrong"
	}
	w.last = now
	seconds := uint64(time.Now().Unix())
	signature := binary.BigEndian.AppendUint64(binary.BigEndian.AppendUint32(nil, w.KeyHash()), seconds)
	signature = append(signature, ed25519.Sign(w.secret, cosigned(seconds, []byte(opened.Text)))...)
	return http.StatusOK, "— " + w.name + " " + base64.StdEncoding.EncodeToString(signature)
}
