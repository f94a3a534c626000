using Org.BouncyCastle.Tls;

namespace PeerPigeon.WebRtc;

/// <summary>One handshake of BouncyCastle in either role: the cipher policy, the certificate check and the export of the keys.</summary>
internal sealed class BouncyCastleHandshake(ManagedDtlsContext context, FingerprintVerifier verifier, int firstTimeoutMillis)
{
    private static readonly int[] Suites =
        [CipherSuite.TLS_ECDHE_ECDSA_WITH_AES_128_GCM_SHA256, CipherSuite.TLS_ECDHE_ECDSA_WITH_AES_256_GCM_SHA384];

    private static readonly int[] Groups = [NamedGroup.x25519, NamedGroup.secp256r1, NamedGroup.secp384r1];

    // No SRTP is sent, but SIPSorcery aborts a handshake without the use_srtp extension.
    private static readonly int[] SrtpProfiles = [SrtpProtectionProfile.SRTP_AEAD_AES_128_GCM, SrtpProtectionProfile.SRTP_AES128_CM_HMAC_SHA1_80];

    private byte[]? _keyBlock;

    private ManagedDtlsContext Context => context;

    private int FirstTimeoutMillis => firstTimeoutMillis;

    /// <summary>Blocks until the handshake is over.</summary>
    /// <returns>The key block of RFC 5246 §6.3.</returns>
    /// <exception cref="IOException">The handshake failed.</exception>
    public byte[] Run(bool isClient, DatagramTransport transport)
    {
        // The transport that BouncyCastle returns is never used: it would repeat the sequence numbers, and so the nonces, of RecordCipher.
        _ = isClient ? new DtlsClientProtocol().Connect(new Client(this), transport) : new DtlsServerProtocol().Accept(new Server(this), transport);
        return _keyBlock!;
    }

    // BouncyCastle's defaults include SHA-1, SHA-224 and DSA.
    private static IList<SignatureAndHashAlgorithm> SignatureAlgorithms(TlsContext tls) =>
    [
        .. TlsUtilities.GetDefaultSupportedSignatureAlgorithms(tls)
            .Where(algorithm => algorithm.Hash >= HashAlgorithm.sha256 && algorithm.Signature != SignatureAlgorithm.dsa),
    ];

    private void Verify(Certificate? chain)
    {
        if (chain is null || chain.IsEmpty || !verifier.Accepts(chain.GetCertificateAt(0).GetEncoded()))
            throw new TlsFatalAlert(AlertDescription.bad_certificate);
    }

    private void ExportKeys(TlsContext tls)
    {
        int keyBytes = tls.SecurityParameters.CipherSuite == CipherSuite.TLS_ECDHE_ECDSA_WITH_AES_128_GCM_SHA256 ? 16 : 32;
        _keyBlock = Org.BouncyCastle.Tls.Crypto.Impl.TlsImplUtilities.CalculateKeyBlock(new(tls), 2 * (keyBytes + RecordCipher.SaltBytes));
    }

    private sealed class Client(BouncyCastleHandshake owner) : DefaultTlsClient(owner.Context.Crypto), TlsAuthentication
    {
        public override TlsAuthentication GetAuthentication() => this;

        public override int GetHandshakeResendTimeMillis() => owner.FirstTimeoutMillis;

        public override void NotifyHandshakeComplete() => owner.ExportKeys(m_context);

        public override IDictionary<int, byte[]> GetClientExtensions()
        {
            IDictionary<int, byte[]> extensions = base.GetClientExtensions();
            TlsSrtpUtilities.AddUseSrtpExtension(extensions, new(SrtpProfiles, []));
            return extensions;
        }

        public void NotifyServerCertificate(TlsServerCertificate serverCertificate) => owner.Verify(serverCertificate.Certificate);

        public TlsCredentials GetClientCredentials(CertificateRequest certificateRequest) => owner.Context.Credentials(m_context);

        protected override ProtocolVersion[] GetSupportedVersions() => ProtocolVersion.DTLSv12.Only();

        protected override int[] GetSupportedCipherSuites() => Suites;

        protected override IList<int> GetSupportedGroups(IList<int> namedGroupRoles) => Groups;

        protected override IList<SignatureAndHashAlgorithm> GetSupportedSignatureAlgorithms() => SignatureAlgorithms(m_context);
    }

    private sealed class Server(BouncyCastleHandshake owner) : DefaultTlsServer(owner.Context.Crypto)
    {
        private int[] _srtpProfile = [];

        public override int GetHandshakeResendTimeMillis() => owner.FirstTimeoutMillis;

        public override void NotifyHandshakeComplete() => owner.ExportKeys(m_context);

        public override void ProcessClientExtensions(IDictionary<int, byte[]> clientExtensions)
        {
            base.ProcessClientExtensions(clientExtensions);
            int[] offered = TlsSrtpUtilities.GetUseSrtpExtension(clientExtensions)?.ProtectionProfiles ?? [];
            _srtpProfile = [.. SrtpProfiles.Intersect(offered).Take(1)];
        }

        public override IDictionary<int, byte[]> GetServerExtensions()
        {
            IDictionary<int, byte[]> extensions = base.GetServerExtensions();
            if (_srtpProfile.Length > 0)
                TlsSrtpUtilities.AddUseSrtpExtension(extensions, new(_srtpProfile, []));
            return extensions;
        }

        public override TlsCredentials GetCredentials() => owner.Context.Credentials(m_context);

        public override int[] GetSupportedGroups() => Groups;

        public override bool PreferLocalSupportedGroups() => true;

        public override CertificateRequest GetCertificateRequest() =>
            new([ClientCertificateType.ecdsa_sign, ClientCertificateType.rsa_sign], SignatureAlgorithms(m_context), certificateAuthorities: null);

        public override void NotifyClientCertificate(Certificate clientCertificate) => owner.Verify(clientCertificate);

        protected override ProtocolVersion[] GetSupportedVersions() => ProtocolVersion.DTLSv12.Only();

        protected override int[] GetSupportedCipherSuites() => Suites;

        protected override bool PreferLocalCipherSuites() => true;
    }
}
