using Fleet;
using PeerPigeon.Actors;
using PeerPigeon.AspNetCore;

WebApplicationBuilder builder = WebApplication.CreateBuilder(args);
var settings = FleetSettings.Read(builder.Configuration);
builder.Services.AddSingleton(settings).AddPeerPigeon(builder.Configuration);
builder.Services.Configure<MeshOptions>(mesh => mesh.RequireManagedNetwork = true);
if (settings.Role is Role.Office)
    builder.AddOffice(settings);
else
    builder.AddShop(settings);

WebApplication app = builder.Build();
if (app.Configuration["ApiToken"] is { } token)
    app.MapPeerPigeonApi(new() { Token = token });
if (settings.Role is Role.Office)
    app.UseOffice(settings);
else
    app.UseShop(settings);
app.Run();
