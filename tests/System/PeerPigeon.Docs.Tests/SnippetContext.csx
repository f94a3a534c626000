// The usings, variables and example types that examples in the manual and in XML comments need not declare. SnippetTests compiles this file.
global using System.Net;
global using Akka.Actor;
global using Akka.Cluster.Hosting;
global using Akka.Hosting;
global using Akka.Remote.Hosting;
global using Akka.Streams;
global using Akka.Streams.Dsl;
global using Examples;
global using Microsoft.AspNetCore.HttpOverrides;
global using Microsoft.EntityFrameworkCore;
global using Newtonsoft.Json.Linq;
global using PeerPigeon.ActorKernel;
global using PeerPigeon.Actors;
global using PeerPigeon.AspNetCore;
global using PeerPigeon.Cluster;
global using PeerPigeon.Dashboard;
global using PeerPigeon.EntityFrameworkCore;
global using PeerPigeon.Hub;
global using PeerPigeon.Hub.Cluster;
global using PeerPigeon.Protocol;
global using PeerPigeon.Remote;
global using PeerPigeon.TestKit;
global using PeerPigeon.WebRtc;
global using Xunit;
global using static Examples.Ambient;

namespace Examples;

public static class Ambient
{
    public static IPeerPigeonMesh mesh;
    public static WebApplicationBuilder builder;
    public static WebApplication app;
    public static AkkaConfigurationBuilder akka;
    public static ActorSystem system;
    public static CancellationToken stop;
    public static PeerId peerId;
    public static TestWorld world;
}

public sealed record Reading(decimal Celsius);

public sealed record Ping;

public sealed record Pong;

public sealed class AppDbContext : DbContext;
