package builtins

import (
	"bytes"
	"crypto/aes"
	"crypto/cipher"
	"fmt"
	"strconv"
	"strings"

	"github.com/go-crypt/x/bcrypt"
	"github.com/go-crypt/x/crypt"

	"simulacrum/db/sql/internal/scalar"
	"simulacrum/db/sql/sqlstate"
	"simulacrum/db/sql/types"
)

// errExternalRoutine is the code of most errors of pgcrypto.
const errExternalRoutine sqlstate.Code = "39000"

// addCiphers registers the password hashes and the encryption of pgcrypto.
func addCiphers(b *tables) {
	addPGP(b)
	b.register(scalar.Immutable, []def{
		{"crypt(text, text) text", cryptPassword},
		{"encrypt(bytea, bytea, text) bytea", rawCipher(true)}, {"encrypt_iv(bytea, bytea, bytea, text) bytea", rawCipher(true)},
		{"decrypt(bytea, bytea, text) bytea", rawCipher(false)}, {"decrypt_iv(bytea, bytea, bytea, text) bytea", rawCipher(false)},
	})
}

// Bounds of bcrypt's cost, the logarithm of its rounds. PostgreSQL allows up to 31, but a hash
// continues after its statement is canceled, and 16 already takes several seconds.
const (
	minBcryptCost = 4
	maxBcryptCost = 16
)

func checkBcryptCost(cost int64) error {
	if cost > maxBcryptCost {
		return sqlstate.New(sqlstate.ProgramLimitExceeded, "the cost of a bf salt must be at most %d", maxBcryptCost)
	}
	return nil
}

func errDES() error {
	return sqlstate.New(sqlstate.FeatureNotSupported, "password hashes based on DES are not supported").WithHint("Use gen_salt('bf') or gen_salt('md5').")
}

// cryptPassword implements crypt(password, salt). The salt may be a whole hash.
func cryptPassword(_ *scalar.Context, a []types.Datum) (types.Datum, error) {
	password, setting := []byte(text(a[0])), text(a[1])
	if salt, ok := strings.CutPrefix(setting, "$1$"); ok {
		salt, _, _ = strings.Cut(salt[:min(len(salt), 8)], "$")
		return types.String("$1$" + salt + "$" + string(crypt.KeyMD5Crypt(password, []byte(salt)))), nil
	}
	if len(setting) >= 2 && !strings.HasPrefix(setting, "$2") {
		return nil, errDES()
	}
	invalid := sqlstate.New(sqlstate.InvalidParameterValue, "invalid salt")
	const header, saltLength, maxPassword = len("$2a$06$"), 22, 72
	if len(setting) < header+saltLength || !strings.HasPrefix(setting, "$2a$") || setting[header-1] != '$' {
		return nil, invalid
	}
	cost, costErr := strconv.ParseUint(setting[4:6], 10, 8)
	salt, saltErr := bcrypt.Base64Decode([]byte(setting[header : header+saltLength]))
	if costErr != nil || saltErr != nil || len(salt) != 16 || cost < minBcryptCost || cost > 31 {
		return nil, invalid
	}
	if err := checkBcryptCost(int64(cost)); err != nil {
		return nil, err
	}
	hash, err := bcrypt.GenerateFromPasswordSalt(password[:min(len(password), maxPassword)], salt, int(cost))
	if err != nil {
		return nil, invalid
	}
	return types.String(hash), nil
}

// generateSalt implements gen_salt(algorithm [, rounds]).
func generateSalt(c *scalar.Context, a []types.Datum) (types.Datum, error) {
	var rounds int64
	if len(a) == 2 {
		rounds = integer(a[1])
	}
	random, err := randomBytes(c, []types.Datum{types.Int(16)})
	if err != nil {
		return nil, err
	}
	salt := bcrypt.Base64Encode([]byte(random.(types.Bytes)))
	switch strings.ToLower(text(a[0])) {
	case "md5":
		return types.String("$1$" + string(salt[:8])), nil
	case "bf":
		if rounds == 0 {
			rounds = 6
		}
		if rounds < minBcryptCost || rounds > 31 {
			return nil, sqlstate.New(sqlstate.InvalidParameterValue, "gen_salt: Incorrect number of rounds")
		}
		return types.String(fmt.Sprintf("$2a$%02d$%s", rounds, salt)), checkBcryptCost(rounds)
	case "des", "xdes":
		return nil, errDES()
	}
	return nil, sqlstate.New(sqlstate.InvalidParameterValue, "gen_salt: Unknown salt algorithm")
}

// cipherOptions is the last argument of encrypt and decrypt: algorithm[-mode][/pad:padding].
type cipherOptions struct{ chained, padded bool }

func parseCipher(s string) (cipherOptions, error) {
	name, padding, _ := strings.Cut(strings.ToLower(s), "/")
	algorithm, mode, _ := strings.Cut(name, "-")
	switch {
	case algorithm == "bf", algorithm == "blowfish", algorithm == "des", algorithm == "3des", algorithm == "cast5":
		return cipherOptions{}, sqlstate.New(sqlstate.FeatureNotSupported, "cipher %q is not supported", algorithm).WithHint("Use aes.")
	case algorithm != "aes" && algorithm != "rijndael", mode != "" && mode != "cbc" && mode != "ecb", padding != "" && padding != "pad:pkcs" && padding != "pad:none":
		return cipherOptions{}, sqlstate.New(sqlstate.InvalidParameterValue, "Cannot use %q: No such cipher algorithm", s)
	}
	return cipherOptions{chained: mode != "ecb", padded: padding != "pad:none"}, nil
}

// rawCipher returns encrypt or decrypt, whose arguments are (data, key, [iv,] options). As in
// pgcrypto, the key and the IV are cut or filled with zeros to a valid length.
func rawCipher(encrypt bool) evalFunc {
	return func(_ *scalar.Context, a []types.Datum) (types.Datum, error) {
		o, err := parseCipher(text(a[len(a)-1]))
		if err != nil {
			return nil, err
		}
		data, given := []byte(a[0].(types.Bytes)), a[1].(types.Bytes)
		key, iv := make([]byte, min(max((len(given)+7)/8*8, 16), 32)), make([]byte, aes.BlockSize)
		if copy(key, given); len(a) == 4 {
			copy(iv, a[2].(types.Bytes))
		}
		block, err := aes.NewCipher(key)
		if err != nil {
			return nil, err
		}
		if n := aes.BlockSize - len(data)%aes.BlockSize; encrypt && o.padded {
			data = append(data, bytes.Repeat([]byte{byte(n)}, n)...)
		}
		failed := sqlstate.New(errExternalRoutine, "decrypt error: Decryption failed")
		if encrypt {
			failed = sqlstate.New(errExternalRoutine, "encrypt error: Encryption failed")
		}
		if len(data)%aes.BlockSize != 0 {
			return nil, failed
		}
		cryptBlocks(block, iv, data, o.chained, encrypt)
		if encrypt || !o.padded {
			return types.Bytes(data), nil
		}
		if len(data) == 0 {
			return nil, failed
		}
		n := data[len(data)-1]
		plain, ok := bytes.CutSuffix(data, bytes.Repeat([]byte{n}, int(n)))
		if !ok || n == 0 || n > aes.BlockSize {
			return nil, failed
		}
		return types.Bytes(plain), nil
	}
}

// cryptBlocks encrypts or decrypts whole blocks in place, in CBC mode if chained and otherwise in ECB mode.
func cryptBlocks(block cipher.Block, iv, data []byte, chained, encrypt bool) {
	apply, newMode := block.Decrypt, cipher.NewCBCDecrypter
	if encrypt {
		apply, newMode = block.Encrypt, cipher.NewCBCEncrypter
	}
	if chained {
		newMode(block, iv).CryptBlocks(data, data)
		return
	}
	for ; len(data) > 0; data = data[aes.BlockSize:] {
		apply(data, data)
	}
}
