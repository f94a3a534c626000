# For cert-manager: a certificate authority used only by the hub, and a certificate that it signs. See docs/operate/hub-cluster.md.
apiVersion: cert-manager.io/v1
kind: Issuer
metadata:
  name: pigeon-hub-self
spec:
  selfSigned: {}
---
apiVersion: cert-manager.io/v1
kind: Certificate
metadata:
  name: pigeon-hub-authority
spec:
  isCA: true
  commonName: pigeon-hub authority
  secretName: pigeon-hub-authority
  duration: 87600h
  privateKey: { algorithm: ECDSA, size: 256 }
  issuerRef: { name: pigeon-hub-self, kind: Issuer }
---
apiVersion: cert-manager.io/v1
kind: Issuer
metadata:
  name: pigeon-hub-authority
spec:
  ca: { secretName: pigeon-hub-authority }
---
apiVersion: cert-manager.io/v1
kind: Certificate
metadata:
  name: pigeon-hub-cluster
spec:
  commonName: pigeon-hub
  secretName: pigeon-hub-cluster
  duration: 8760h
  renewBefore: 2160h # pods reload it without a restart
  privateKey: { algorithm: ECDSA, size: 256 }
  usages: [digital signature, server auth, client auth]
  additionalOutputFormats: [{ type: CombinedPEM }]
  issuerRef: { name: pigeon-hub-authority, kind: Issuer }
