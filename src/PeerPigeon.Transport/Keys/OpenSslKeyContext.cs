using System.Runtime.InteropServices;
using System.Runtime.Versioning;
using System.Security.Cryptography;
using PeerPigeon.WebRtc;

namespace PeerPigeon.Transport;

/// <summary>An <c>EVP_PKEY_CTX</c> of one key, for signing or for verifying. It serves any number of times, one caller at a time.</summary>
/// <remarks>Failures clear OpenSSL's error queue, because TLS and DTLS on the same thread would misread leftover errors as their own.</remarks>
internal sealed class OpenSslKeyContext : SafeHandle
{
    private const string Library = "libcrypto.so.3";
    private const DllImportSearchPath Paths = DllImportSearchPath.SafeDirectories;

    private OpenSslKeyContext(nint context) : base(0, ownsHandle: true) => SetHandle(context);

    /// <summary>Whether .NET uses the library that is called here. A key of another one must not be given to it.</summary>
    [SupportedOSPlatformGuard("linux")]
    public static bool IsSupported { get; } = Platform.UsesLinuxFeatures && IsTheLibraryOfDotnet();

    public override bool IsInvalid => handle == 0;

    /// <summary>Null: the key is not OpenSSL's, or OpenSSL refuses.</summary>
    public static OpenSslKeyContext? ForSigning(ECDsa key) => Create(key, EVP_PKEY_sign_init);

    /// <summary>Null: the key is not OpenSSL's, or OpenSSL refuses.</summary>
    public static OpenSslKeyContext? ForVerifying(ECDsa key) => Create(key, EVP_PKEY_verify_init);

    /// <summary>Signs a hash.</summary>
    /// <returns>Bytes written to <paramref name="der"/>.</returns>
    public int Sign(ReadOnlySpan<byte> hash, Span<byte> der)
    {
        var length = (nuint)der.Length;
        return Succeeds(EVP_PKEY_sign(this, ref der[0], ref length, in hash[0], (nuint)hash.Length))
            ? (int)length
            : throw new CryptographicException("OpenSSL could not sign with this key; it needs a private key and a source of random numbers");
    }

    public bool Verify(ReadOnlySpan<byte> hash, ReadOnlySpan<byte> der) =>
        Succeeds(EVP_PKEY_verify(this, in der[0], (nuint)der.Length, in hash[0], (nuint)hash.Length));

    protected override bool ReleaseHandle()
    {
        EVP_PKEY_CTX_free(handle);
        return true;
    }

    [SupportedOSPlatform("linux")]
    private static bool IsTheLibraryOfDotnet()
    {
        try
        {
            long version = SafeEvpPKeyHandle.OpenSslVersion;
            return version >> 28 == 3 && (long)OpenSSL_version_num() == version;
        }
        catch (Exception missing) when (missing is DllNotFoundException or EntryPointNotFoundException)
        {
            return false;
        }
    }

    private static OpenSslKeyContext? Create(ECDsa key, Func<OpenSslKeyContext, int> initialize)
    {
        if (!IsSupported || key is not ECDsaOpenSsl openSsl)
            return null;
        using SafeEvpPKeyHandle keyHandle = openSsl.DuplicateKeyHandle();      // the context takes a reference of its own
        var context = new OpenSslKeyContext(EVP_PKEY_CTX_new(keyHandle, 0));
        if (Succeeds(context.IsInvalid ? 0 : initialize(context)))
            return context;
        context.Dispose();
        return null;
    }

    // 0 is "no", and less is an error.
    private static bool Succeeds(int result)
    {
        if (result != 1)
            ERR_clear_error();
        return result == 1;
    }

    [DllImport(Library), DefaultDllImportSearchPaths(Paths)]
    private static extern nuint OpenSSL_version_num();

    [DllImport(Library), DefaultDllImportSearchPaths(Paths)]
    private static extern void ERR_clear_error();

    [DllImport(Library), DefaultDllImportSearchPaths(Paths)]
    private static extern nint EVP_PKEY_CTX_new(SafeEvpPKeyHandle key, nint engine);

    [DllImport(Library), DefaultDllImportSearchPaths(Paths)]
    private static extern void EVP_PKEY_CTX_free(nint context);

    [DllImport(Library), DefaultDllImportSearchPaths(Paths)]
    private static extern int EVP_PKEY_sign_init(OpenSslKeyContext context);

    [DllImport(Library), DefaultDllImportSearchPaths(Paths)]
    private static extern int EVP_PKEY_verify_init(OpenSslKeyContext context);

    [DllImport(Library), DefaultDllImportSearchPaths(Paths)]
    private static extern int EVP_PKEY_sign(OpenSslKeyContext context, ref byte der, ref nuint derLength, in byte hash, nuint hashLength);

    [DllImport(Library), DefaultDllImportSearchPaths(Paths)]
    private static extern int EVP_PKEY_verify(OpenSslKeyContext context, in byte der, nuint derLength, in byte hash, nuint hashLength);
}
