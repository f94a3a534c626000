using System.Runtime.InteropServices;
using System.Security.Cryptography;
using PeerPigeon.Transport;

namespace PeerPigeon.Actors.Internal.Features.Durable;

/// <summary>An <c>EVP_CIPHER_CTX</c> for <see cref="OneTimeGcm"/>. It takes a new key in each call, and serves one caller at a time.</summary>
/// <remarks>Failures clear OpenSSL's error queue, because TLS and DTLS on the same thread would misread leftover errors as their own.</remarks>
internal sealed class OpenSslGcmContext : SafeHandle
{
    private const string Library = "libcrypto.so.3";
    private const DllImportSearchPath Paths = DllImportSearchPath.SafeDirectories;
    private const int Decryption = 0, Encryption = 1;
    private const int GetTag = 0x10, SetTag = 0x11;      // EVP_CTRL_AEAD_GET_TAG and EVP_CTRL_AEAD_SET_TAG

    private static readonly byte[] Nonce = new byte[OneTimeGcm.NonceBytes];

    private OpenSslGcmContext(nint context) : base(0, ownsHandle: true) => SetHandle(context);

    public override bool IsInvalid => handle == 0;

    /// <returns>Null if .NET does not use this library, or if it is missing or refuses the cipher.</returns>
    public static OpenSslGcmContext? TryCreate()
    {
        if (!OpenSslKeyContext.IsSupported)
            return null;

        OpenSslGcmContext? context = null;
        try
        {
            context = new(EVP_CIPHER_CTX_new());
            if (!context.IsInvalid && context.TrySelectCipher())
                return context;
        }
        catch (EntryPointNotFoundException)
        {
            // AesGcm reports it if the cipher is really missing.
        }

        context?.Dispose();
        return null;
    }

    public void Encrypt(ReadOnlySpan<byte> key, ReadOnlySpan<byte> content, Span<byte> encrypted, Span<byte> tag)
    {
        ArgumentOutOfRangeException.ThrowIfNotEqual(tag.Length, OneTimeGcm.TagBytes, nameof(tag));
        Begin(key, Encryption);
        Transform(content, encrypted);
        Require(TryFinish());
        Require(Succeeds(EVP_CIPHER_CTX_ctrl(this, GetTag, tag.Length, ref tag[0])));
    }

    /// <returns>False if the tag is wrong. Unless it returns true, <paramref name="content"/> has only zeros.</returns>
    public bool TryDecrypt(ReadOnlySpan<byte> key, ReadOnlySpan<byte> encrypted, ReadOnlySpan<byte> tag, Span<byte> content)
    {
        ArgumentOutOfRangeException.ThrowIfNotEqual(tag.Length, OneTimeGcm.TagBytes, nameof(tag));
        var isAuthentic = false;
        try
        {
            Begin(key, Decryption);
            Require(Succeeds(EVP_CIPHER_CTX_ctrl(this, SetTag, tag.Length, ref MemoryMarshal.GetReference(tag))));
            Transform(encrypted, content);
            isAuthentic = TryFinish();
            return isAuthentic;
        }
        finally
        {
            // OpenSSL writes the plaintext before it checks the tag.
            if (!isAuthentic)
                CryptographicOperations.ZeroMemory(content);
        }
    }

    protected override bool ReleaseHandle()
    {
        EVP_CIPHER_CTX_free(handle);
        return true;
    }

    private static void Require(bool hasSucceeded)
    {
        if (!hasSucceeded)
            throw new CryptographicException("OpenSSL has refused a step of AES-256-GCM; set PEERPIGEON_PORTABLE=1 to use it only through .NET");
    }

    private static bool Succeeds(int result)
    {
        if (result != 1)
            ERR_clear_error();
        return result == 1;
    }

    // This is the costly step. Later calls pass no cipher, which keeps this one.
    private bool TrySelectCipher()
    {
        ReadOnlySpan<byte> key = stackalloc byte[OneTimeGcm.KeyBytes];
        return Succeeds(EVP_CipherInit_ex(this, EVP_aes_256_gcm(), engine: 0, in key[0], in Nonce[0], Encryption));
    }

    private void Begin(ReadOnlySpan<byte> key, int direction)
    {
        ArgumentOutOfRangeException.ThrowIfNotEqual(key.Length, OneTimeGcm.KeyBytes, nameof(key));
        Require(Succeeds(EVP_CipherInit_ex(this, cipher: 0, engine: 0, in key[0], in Nonce[0], direction)));
    }

    private void Transform(ReadOnlySpan<byte> input, Span<byte> output)
    {
        ArgumentOutOfRangeException.ThrowIfNotEqual(output.Length, input.Length, nameof(output));
        if (input.IsEmpty)
            return;
        int result = EVP_CipherUpdate(this, ref output[0], out int written, in input[0], input.Length);
        Require(Succeeds(result) && written == input.Length);
    }

    // GCM has no padding, but the function expects room for a block.
    private bool TryFinish()
    {
        Span<byte> block = stackalloc byte[16];
        return Succeeds(EVP_CipherFinal_ex(this, ref block[0], out _));
    }

    [DllImport(Library), DefaultDllImportSearchPaths(Paths)]
    private static extern void ERR_clear_error();

    [DllImport(Library), DefaultDllImportSearchPaths(Paths)]
    private static extern nint EVP_aes_256_gcm();

    [DllImport(Library), DefaultDllImportSearchPaths(Paths)]
    private static extern nint EVP_CIPHER_CTX_new();

    [DllImport(Library), DefaultDllImportSearchPaths(Paths)]
    private static extern void EVP_CIPHER_CTX_free(nint context);

    [DllImport(Library), DefaultDllImportSearchPaths(Paths)]
    private static extern int EVP_CIPHER_CTX_ctrl(OpenSslGcmContext context, int command, int length, ref byte value);

    [DllImport(Library), DefaultDllImportSearchPaths(Paths)]
    private static extern int EVP_CipherInit_ex(OpenSslGcmContext context, nint cipher, nint engine, in byte key, in byte nonce, int direction);

    [DllImport(Library), DefaultDllImportSearchPaths(Paths)]
    private static extern int EVP_CipherUpdate(OpenSslGcmContext context, ref byte output, out int written, in byte input, int length);

    [DllImport(Library), DefaultDllImportSearchPaths(Paths)]
    private static extern int EVP_CipherFinal_ex(OpenSslGcmContext context, ref byte output, out int written);
}
