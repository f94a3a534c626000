using System.Security.Cryptography;
using Org.BouncyCastle.Asn1.Sec;
using Org.BouncyCastle.Crypto.Parameters;
using Org.BouncyCastle.Math;
using Org.BouncyCastle.Tls;
using Org.BouncyCastle.Tls.Crypto;
using Org.BouncyCastle.Tls.Crypto.Impl.BC;

namespace PeerPigeon.WebRtc;

/// <summary>The BouncyCastle credentials that the connections of an endpoint share, and the limit on their handshake threads.</summary>
internal sealed class ManagedDtlsContext : DtlsContext
{
    /// <summary>
    /// Handshakes that run at once in each role; further ones wait. With one limit for both roles, two endpoints could each fill it with
    /// clients that wait for the other's servers.
    /// </summary>
    public const int MaxHandshakesPerRole = 64;

    private readonly ECPrivateKeyParameters _key;
    private readonly Certificate _chain;
    private int _clients;
    private int _servers;

    public ManagedDtlsContext(DtlsCertificate certificate)
        : base(certificate.Fingerprint)
    {
        byte[] scalar = certificate.Key.ExportParameters(includePrivateParameters: true).D!;
        _key = new("ECDSA", new BigInteger(1, scalar), SecObjectIdentifiers.SecP256r1);
        CryptographicOperations.ZeroMemory(scalar);
        _chain = new([Crypto.CreateCertificate(certificate.Der)]);
    }

    /// <inheritdoc />
    public override DtlsProvider Provider => DtlsProvider.Managed;

    public BcTlsCrypto Crypto { get; } = new();

    /// <summary>Handshakes that hold a thread now.</summary>
    public int RunningHandshakes => _clients + _servers;

    /// <inheritdoc />
    public override DtlsRecordLayer NewRecordLayer(DtlsFingerprint expected, int firstTimeoutMicros = DtlsRecordLayer.FirstTimeoutMicros) =>
        new ManagedRecordLayer(this, expected, firstTimeoutMicros);

    public TlsCredentials Credentials(TlsContext context) => new BcDefaultTlsCredentialedSigner(
        new TlsCryptoParameters(context), Crypto, _key, _chain,
        SignatureAndHashAlgorithm.GetInstance(Org.BouncyCastle.Tls.HashAlgorithm.sha256, SignatureAlgorithm.ecdsa));

    /// <summary>Whether a slot is free. Only the endpoint's thread calls this and <see cref="CountHandshake"/>.</summary>
    public bool CanStartHandshake(bool isClient) => (isClient ? _clients : _servers) < MaxHandshakesPerRole;

    public void CountHandshake(bool isClient, int change) => (isClient ? ref _clients : ref _servers) += change;

    /// <summary>Holds only managed memory.</summary>
    public override void Dispose()
    {
    }
}
