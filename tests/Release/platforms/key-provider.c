// For tests under Wine only: a stand-in for Windows' key storage provider (ncrypt.dll), because Wine 10 has no elliptic-curve keys there.
// It has the calls that .NET makes for ephemeral keys on the NIST curves, and uses Libgcrypt's arithmetic. It is not constant-time.
#define NOCRYPT
#define WIN32_LEAN_AND_MEAN
#include <gcrypt.h>
#include <windows.h>
#include <bcrypt.h>

#define EXPORT __declspec(dllexport) HRESULT WINAPI
#define NUMBER __attribute__((cleanup(release_number))) gcry_mpi_t
#define EC_POINT __attribute__((cleanup(release_point))) gcry_mpi_point_t
#define EC_GROUP __attribute__((cleanup(release_group))) gcry_ctx_t

static void release_number(gcry_mpi_t *number) { gcry_mpi_release(*number); }
static void release_point(gcry_mpi_point_t *point) { gcry_mpi_point_release(*point); }
static void release_group(gcry_ctx_t *group) { gcry_ctx_release(*group); }

static const struct curve { DWORD bits, bytes; const char *name, *oid; const wchar_t *cng_name, *algorithms[2]; } curves[] = {
    {256, 32, "NIST P-256", "\x06\x08\x2a\x86\x48\xce\x3d\x03\x01\x07", L"nistP256", {L"ECDH_P256", L"ECDSA_P256"}},
    {384, 48, "NIST P-384", "\x06\x05\x2b\x81\x04\x00\x22", L"nistP384", {L"ECDH_P384", L"ECDSA_P384"}},
    {521, 66, "NIST P-521", "\x06\x05\x2b\x81\x04\x00\x23", L"nistP521", {L"ECDH_P521", L"ECDSA_P521"}},
};
#define EACH_CURVE for (const struct curve *curve = curves; curve < curves + ARRAYSIZE(curves); curve++)

// Every handle points to one of these. A provider uses no field, and a shared secret is a point.
struct key { const struct curve *curve; BOOL is_ecdsa; gcry_mpi_t x, y, d; };

BOOL WINAPI DllMain(HINSTANCE library, DWORD reason, void *reserved) { return reason != DLL_PROCESS_ATTACH || gcry_check_version(NULL); }

static gcry_mpi_t read_number(const BYTE *bytes, DWORD count)
{
    gcry_mpi_t number;
    gcry_mpi_scan(&number, GCRYMPI_FMT_USG, bytes, count, NULL);
    return number;
}

static BYTE *write_number(BYTE *to, DWORD count, gcry_mpi_t number)
{
    DWORD used = (mpi_get_nbits(number) + 7) / 8;
    memset(to, 0, count);
    gcry_mpi_print(GCRYMPI_FMT_USG, to + count - used, used, NULL, number);
    return to + count;
}

static gcry_ctx_t group_of(const struct key *key)
{
    gcry_ctx_t group;
    gcry_mpi_ec_new(&group, NULL, key->curve->name);
    return group;
}

static gcry_mpi_point_t point_of(const struct key *key) { return gcry_mpi_point_set(NULL, key->x, key->y, GCRYMPI_CONST_ONE); }

// Without a key, it multiplies the generator.
static gcry_mpi_point_t multiply(gcry_ctx_t group, gcry_mpi_t scalar, const struct key *key)
{
    EC_POINT base = key ? point_of(key) : gcry_mpi_ec_get_point("g", group, 1);
    gcry_mpi_point_t product = gcry_mpi_point_new(0);
    gcry_mpi_ec_mul(product, scalar, base, group);
    return product;
}

static gcry_mpi_t random_scalar(gcry_ctx_t group)
{
    BYTE bytes[80];
    BCryptGenRandom(NULL, bytes, sizeof bytes, BCRYPT_USE_SYSTEM_PREFERRED_RNG);
    NUMBER order = gcry_mpi_ec_get_mpi("n", group, 1);
    gcry_mpi_t scalar = read_number(bytes, sizeof bytes);
    mpi_mod(scalar, scalar, order);
    return scalar;
}

static HRESULT set_point(struct key *key, gcry_mpi_t scalar, const struct key *base)
{
    EC_GROUP group = group_of(key);
    EC_POINT product = multiply(group, scalar, base);
    return gcry_mpi_ec_get_affine(key->x = mpi_new(0), key->y = mpi_new(0), product, group) ? NTE_BAD_DATA : S_OK;
}

// A caller without a buffer asks for the size.
static HRESULT reply(const void *value, DWORD size, BYTE *buffer, DWORD capacity, DWORD *written)
{
    *written = size;
    if (buffer && capacity < size)
        return NTE_BUFFER_TOO_SMALL;
    if (buffer)
        memcpy(buffer, value, size);
    return S_OK;
}

static const struct curve *find_curve(const wchar_t *name)
{
    EACH_CURVE
        if (!_wcsicmp(name, curve->cng_name) || !wcscmp(name, curve->algorithms[0]) || !wcscmp(name, curve->algorithms[1]))
            return curve;
    return NULL;
}

EXPORT NCryptOpenStorageProvider(struct key **provider, const wchar_t *name, DWORD flags)
{
    *provider = calloc(1, sizeof **provider);
    return S_OK;
}

EXPORT NCryptFreeObject(struct key *key)
{
    mpi_release(key->x);
    mpi_release(key->y);
    mpi_release(key->d);
    free(key);
    return S_OK;
}

EXPORT NCryptCreatePersistedKey(void *provider, struct key **key, const wchar_t *algorithm, const wchar_t *name, DWORD spec, DWORD flags)
{
    if (name || wcsncmp(algorithm, L"ECD", 3))
        return NTE_NOT_SUPPORTED;
    *key = malloc(sizeof **key);
    **key = (struct key){find_curve(algorithm), !wcsncmp(algorithm, L"ECDSA", 5)};
    return S_OK;
}

EXPORT NCryptSetProperty(struct key *key, const wchar_t *name, const void *value, DWORD size, DWORD flags)
{
    return wcscmp(name, L"ECCCurveName") || (key->curve = find_curve(value)) ? S_OK : NTE_NOT_SUPPORTED;
}

EXPORT NCryptFinalizeKey(struct key *key, DWORD flags)
{
    if (!key->curve)
        return NTE_NOT_SUPPORTED;
    EC_GROUP group = group_of(key);
    return set_point(key, key->d = random_scalar(group), NULL);
}

EXPORT NCryptGetProperty(struct key *key, const wchar_t *name, BYTE *buffer, DWORD capacity, DWORD *written, DWORD flags)
{
    static const DWORD allows_plaintext_export = 3;
    if (!key->curve)
        return NTE_NOT_FOUND;
    if (!wcscmp(name, L"Length") || !wcscmp(name, L"PublicKeyLength"))
        return reply(&key->curve->bits, sizeof(DWORD), buffer, capacity, written);
    if (!wcscmp(name, L"Export Policy"))
        return reply(&allows_plaintext_export, sizeof(DWORD), buffer, capacity, written);
    if (!wcscmp(name, L"CLR IsEphemeral"))
        return reply("\1", 1, buffer, capacity, written);
    const wchar_t *text = !wcscmp(name, L"Algorithm Group") ? (key->is_ecdsa ? L"ECDSA" : L"ECDH")
        : !wcscmp(name, L"Algorithm Name") ? key->curve->algorithms[key->is_ecdsa]
        : !wcscmp(name, L"ECCCurveName") ? key->curve->cng_name : NULL;
    return text ? reply(text, (wcslen(text) + 1) * sizeof *text, buffer, capacity, written) : NTE_NOT_FOUND;
}

// Puts a DER header before up to 255 bytes, and returns their new end.
static BYTE *enclose(BYTE tag, BYTE *start, BYTE *end)
{
    BYTE length = end - start, header = length < 128 ? 2 : 3;
    memmove(start + header, start, length);
    start[0] = tag;
    start[1] = 0x81;
    start[header - 1] = length;
    return end + header;
}

// A PrivateKeyInfo (RFC 5208) with an ECPrivateKey (RFC 5915).
static BYTE *write_pkcs8(BYTE *start, const struct key *key)
{
    BYTE oid = key->curve->oid[1] + 2, size = key->curve->bytes;
    BYTE algorithm[] = {2, 1, 0, 0x30, 9 + oid, 6, 7, 0x2a, 0x86, 0x48, 0xce, 0x3d, 2, 1};
    BYTE *private_key = mempcpy(mempcpy(start, algorithm, sizeof algorithm), key->curve->oid, oid);
    BYTE *public_key = write_number(mempcpy(private_key, (BYTE[]){2, 1, 1, 4, size}, 5), size, key->d);
    BYTE *end = write_number(write_number(mempcpy(public_key, "\0\4", 2), size, key->x), size, key->y);
    end = enclose(0xa1, public_key, enclose(3, public_key, end));
    return enclose(0x30, start, enclose(4, private_key, enclose(0x30, private_key, end)));
}

// A BCRYPT_ECCKEY_BLOB: a magic number, the size of a coordinate, X, Y and optionally D.
static HRESULT read_ecc_blob(struct key *key, const BYTE *blob, DWORD size, BOOL is_private)
{
    EACH_CURVE
        if (size == 8 + (2 + is_private) * curve->bytes)
            key->curve = curve;
    if (!key->curve)
        return NTE_BAD_DATA;
    DWORD bytes = key->curve->bytes;
    key->is_ecdsa = blob[2] != 'K';
    NUMBER x = read_number(blob + 8, bytes), y = read_number(blob + 8 + bytes, bytes);
    if (is_private) {
        // .NET passes zeros if it has only D.
        HRESULT result = set_point(key, key->d = read_number(blob + 8 + 2 * bytes, bytes), NULL);
        return mpi_get_nbits(x) && (mpi_cmp(x, key->x) || mpi_cmp(y, key->y)) ? NTE_INVALID_PARAMETER : result;
    }
    key->x = mpi_copy(x);
    key->y = mpi_copy(y);
    EC_GROUP group = group_of(key);
    EC_POINT point = point_of(key);
    return gcry_mpi_ec_curve_point(point, group) ? S_OK : NTE_INVALID_PARAMETER;
}

// It refuses PKCS#8, as Windows does for an account without a loaded profile.
EXPORT NCryptImportKey(void *provider, void *wrapper, const wchar_t *type, void *options, struct key **imported, BYTE *blob, DWORD size, DWORD flags)
{
    struct key *key = calloc(1, sizeof *key);
    HRESULT result = wcscmp(type, L"PKCS8_PRIVATEKEY") ? read_ecc_blob(key, blob, size, !wcscmp(type, BCRYPT_ECCPRIVATE_BLOB)) : NTE_NOT_SUPPORTED;
    if (result == S_OK)
        *imported = key;
    else
        NCryptFreeObject(key);
    return result;
}

EXPORT NCryptExportKey(struct key *key, void *wrapper, const wchar_t *type, void *options, BYTE *buffer, DWORD capacity, DWORD *written, DWORD flags)
{
    BOOL is_private = wcscmp(type, BCRYPT_ECCPUBLIC_BLOB) != 0, is_pkcs8 = !wcscmp(type, L"PKCS8_PRIVATEKEY");
    if (options || (is_private && (!key->d || (!is_pkcs8 && wcscmp(type, BCRYPT_ECCPRIVATE_BLOB)))))
        return NTE_NOT_SUPPORTED;
    DWORD bytes = key->curve->bytes;
    BYTE blob[256] = {'E', 'C', key->is_ecdsa ? 'S' : 'K', '1' + 2 * (key->curve - curves) + is_private, bytes};
    BYTE *end = is_pkcs8 ? write_pkcs8(blob, key) : write_number(write_number(blob + 8, bytes, key->x), bytes, key->y);
    if (is_private && !is_pkcs8)
        end = write_number(end, bytes, key->d);
    return reply(blob, end - blob, buffer, capacity, written);
}

// SEC 1, section 4.1.3.
EXPORT NCryptSignHash(struct key *key, void *padding, BYTE *hash, DWORD size, BYTE *buffer, DWORD capacity, DWORD *written, DWORD flags)
{
    if (!key->d)
        return NTE_BAD_KEY;
    DWORD bytes = key->curve->bytes;
    EC_GROUP group = group_of(key);
    NUMBER n = gcry_mpi_ec_get_mpi("n", group, 1), e = read_number(hash, min(size, bytes)), k = random_scalar(group);
    NUMBER r = mpi_new(0), s = mpi_new(0), inverse = mpi_new(0);
    EC_POINT point = multiply(group, k, NULL);
    gcry_mpi_ec_get_affine(r, NULL, point, group);
    mpi_mod(r, r, n);
    mpi_mulm(s, r, key->d, n);
    mpi_addm(s, s, e, n);
    mpi_invm(inverse, k, n);
    mpi_mulm(s, s, inverse, n);
    BYTE signature[132];
    write_number(write_number(signature, bytes, r), bytes, s);
    return reply(signature, 2 * bytes, buffer, capacity, written);
}

// SEC 1, section 4.1.4.
EXPORT NCryptVerifySignature(struct key *key, void *padding, BYTE *hash, DWORD size, BYTE *signature, DWORD signature_size, DWORD flags)
{
    DWORD bytes = key->curve->bytes;
    if (signature_size != 2 * bytes)
        return NTE_BAD_SIGNATURE;
    EC_GROUP group = group_of(key);
    NUMBER n = gcry_mpi_ec_get_mpi("n", group, 1), e = read_number(hash, min(size, bytes)), inverse = mpi_new(0);
    NUMBER r = read_number(signature, bytes), s = read_number(signature + bytes, bytes), u1 = mpi_new(0), u2 = mpi_new(0), x = mpi_new(0);
    if (!mpi_get_nbits(r) || !mpi_get_nbits(s) || mpi_cmp(s, n) >= 0)
        return NTE_BAD_SIGNATURE;
    mpi_invm(inverse, s, n);
    mpi_mulm(u1, e, inverse, n);
    mpi_mulm(u2, r, inverse, n);
    EC_POINT first = multiply(group, u1, NULL), second = multiply(group, u2, key), sum = gcry_mpi_point_new(0);
    gcry_mpi_ec_add(sum, first, second, group);
    if (gcry_mpi_ec_get_affine(x, NULL, sum, group))
        return NTE_BAD_SIGNATURE;
    mpi_mod(x, x, n);
    return mpi_cmp(x, r) ? NTE_BAD_SIGNATURE : S_OK;
}

EXPORT NCryptSecretAgreement(struct key *own, struct key *other, struct key **secret, DWORD flags)
{
    if (!own->d || own->curve != other->curve)
        return NTE_BAD_KEY;
    *secret = malloc(sizeof **secret);
    **secret = (struct key){own->curve};
    return set_point(*secret, own->d, other);
}

// Only the raw secret, which Windows returns in little-endian order.
EXPORT NCryptDeriveKey(struct key *secret, const wchar_t *function, void *options, BYTE *buffer, DWORD capacity, DWORD *written, DWORD flags)
{
    BYTE big[66], little[66], *end = write_number(big, secret->curve->bytes, secret->x);
    for (BYTE *to = little; end > big;)
        *to++ = *--end;
    return wcscmp(function, L"TRUNCATE") ? NTE_NOT_SUPPORTED : reply(little, secret->curve->bytes, buffer, capacity, written);
}
