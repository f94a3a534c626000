IDistributedApplicationBuilder builder = DistributedApplication.CreateBuilder(args);
string data = Directory.CreateDirectory(builder.Configuration["DataPath"] ?? Path.Combine(builder.AppHostDirectory, "../data")).FullName;

// The hub introduces the services to each other. Their messages do not pass through it.
IResourceBuilder<ProjectResource> hub = builder.AddProject<Projects.Pigeon>("hub", launchProfileName: null)
    .WithHttpEndpoint()
    .WithHttpHealthCheck("/health");
EndpointReference hubUrl = hub.GetEndpoint("http");
hub.WithArgs("hub", "--listen", ReferenceExpression.Create($"http://127.0.0.1:{hubUrl.Property(EndpointProperty.TargetPort)}"));

IResourceBuilder<ProjectResource> billing = AddService<Projects.Billing>("billing", port: 5101).WithReplicas(2);
IResourceBuilder<ProjectResource> shipping = AddService<Projects.Shipping>("shipping", port: 5102).WithReplicas(2);

// A subscriber is ready when the network has registered it. From then on it gets every event, also those that are published while it is off.
AddService<Projects.Ordering>("ordering", port: 5100).WaitFor(billing).WaitFor(shipping);

builder.Build().Run();

IResourceBuilder<ProjectResource> AddService<TProject>(string name, int port) where TProject : IProjectMetadata, new() => builder
    .AddProject<TProject>(name, launchProfileName: null)
    .WithHttpEndpoint(port)
    .WithHttpHealthCheck("/health/ready")
    .WithEnvironment("ConnectionStrings__Database", $"Data Source={Path.Combine(data, name)}.db")
    .WithEnvironment("PeerPigeon__SignalingUrl", hubUrl)
    .WithEnvironment("PeerPigeon__NetworkName", "shop")
    .WithEnvironment("PeerPigeon__AllowGlobalFallback", "false")
    .WithEnvironment("PeerPigeon__Links", "direct")      // on loopback; WebRTC would open a UDP port on every interface
    .WithEnvironment("PeerPigeon__Name", name)
    .WithEnvironment("PeerPigeon__StatePath", Path.Combine(data, name))
    .WithEnvironment("PeerPigeon__ShareStatePath", "true")      // replicas have the same environment, and each takes a numbered directory
    .WaitFor(hub);
