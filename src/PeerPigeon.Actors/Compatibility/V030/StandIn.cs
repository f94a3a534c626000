using System.Collections.Immutable;
using Akka.Actor;
using PeerPigeon.Protocol;

namespace PeerPigeon.Actors.Compatibility.V030;

/// <summary>Lets a simulated mesh take the part of an older version, with a model in place of its storage actor.</summary>
/// <remarks>Like those versions, it declares the same capabilities in every network, and no protocol level.</remarks>
/// <param name="Storage">Creates that actor for a mesh and its home network, or returns null to keep the real one.</param>
/// <param name="Lacks">The capabilities that the older version does not announce.</param>
internal sealed record StandIn(Func<MeshContext, NetworkName, Props?> Storage, ImmutableArray<string> Lacks);
