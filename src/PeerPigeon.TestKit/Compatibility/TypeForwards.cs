using System.Runtime.CompilerServices;
using PeerPigeon.ActorKernel;
using PeerPigeon.TestKit;

// Assemblies that were compiled against 0.4.0 and earlier look for these types here.
[assembly: TypeForwardedTo(typeof(DeterministicRuntime))]
[assembly: TypeForwardedTo(typeof(TestHub))]
[assembly: TypeForwardedTo(typeof(TestPeer))]
[assembly: TypeForwardedTo(typeof(TestWorld))]
